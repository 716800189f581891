//! A node for the `broadcast` workload, with a thread that reads and a thread that gossips.
//! It uses only the standard library, so it extracts the few fields that it needs without a JSON parser.

use std::collections::BTreeSet;
use std::io;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

const GOSSIP_INTERVAL: Duration = Duration::from_millis(100);

type Values = Arc<Mutex<BTreeSet<u64>>>;

/// Returns the text of the string, number or flat array that has the given key.
fn field<'a>(line: &'a str, key: &str) -> &'a str {
    let (_, rest) = line.split_once(&format!("\"{key}\":")).expect(key);
    let value = match rest.trim_start().strip_prefix('[') {
        Some(items) => items.split(']').next(),
        None => rest.split([',', '}']).next(),
    };
    unquote(value.unwrap())
}

fn items<'a>(line: &'a str, key: &str) -> impl Iterator<Item = &'a str> {
    field(line, key).split(',').map(unquote).filter(|item| !item.is_empty())
}

fn unquote(text: &str) -> &str {
    text.trim().trim_matches('"')
}

fn send(src: &str, dest: &str, body: &str) {
    println!(r#"{{"src":"{src}","dest":"{dest}","body":{{{body}}}}}"#);
}

fn gossip_forever(name: String, nodes: Vec<String>, values: Values) {
    let mut sent = BTreeSet::new();
    loop {
        thread::sleep(GOSSIP_INTERVAL);
        let current = values.lock().unwrap().clone();
        let batch = Vec::from_iter(current.union(&sent));
        for peer in nodes.iter().filter(|node| **node != name) {
            send(&name, peer, &format!(r#""type":"gossip","values":{batch:?}"#));
        }
        sent = current;
    }
}

fn main() {
    let values = Values::default();
    for line in io::stdin().lines() {
        let line = line.unwrap();
        let (name, kind) = (field(&line, "dest"), field(&line, "type"));
        if kind == "gossip" {
            let received = items(&line, "values").map(|item| item.parse::<u64>().unwrap());
            values.lock().unwrap().extend(received);
            continue;
        }
        let mut reply = format!(r#""type":"{kind}_ok","in_reply_to":{}"#, field(&line, "msg_id"));
        match kind {
            "init" => {
                let nodes = items(&line, "node_ids").map(String::from).collect();
                let (name, values) = (name.to_string(), values.clone());
                thread::spawn(move || gossip_forever(name, nodes, values));
            }
            "broadcast" => {
                values.lock().unwrap().insert(field(&line, "message").parse().unwrap());
            }
            "read" => reply += &format!(r#","messages":{:?}"#, Vec::from_iter(values.lock().unwrap().iter())),
            _ => {}
        }
        send(name, field(&line, "src"), &reply);
    }
}
