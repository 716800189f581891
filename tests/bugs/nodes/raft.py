"""A node for the `lin-kv` workload: Raft without snapshots or durable state. Reads go through the log."""

import json
import random
import sys
import threading
import time

HEARTBEAT_INTERVAL_S = 0.1
ELECTION_TIMEOUT_S = 0.5  # the shortest; the longest is twice as long

TEMPORARILY_UNAVAILABLE = 11
KEY_DOES_NOT_EXIST = 20
PRECONDITION_FAILED = 22


def error(code):
    return {"type": "error", "code": code}


class Raft:
    def __init__(self):
        self.lock = threading.Lock()
        self.name, self.peers = None, []
        self.role, self.term, self.voted_for, self.leader = "follower", 0, None, None
        self.votes = set()
        self.log = [{"term": 0}]
        self.commit_index = self.last_applied = 0
        self.next_index, self.match_index = {}, {}
        self.store = {}
        self.waiting = {}  # log index → the term and the client's message
        self.reset_election_timer()

    def send(self, dest, **body):
        print(json.dumps({"src": self.name, "dest": dest, "body": body}), flush=True)

    def reply(self, message, body):
        self.send(message["src"], in_reply_to=message["body"]["msg_id"], **body)

    def handle(self, message):
        body = message["body"]
        if body["type"] == "init":
            self.start(message)
        elif body["type"] in ("read", "write", "cas"):
            self.on_request(message)
        elif body["type"] == "forward":
            self.on_request(body["message"], may_forward=False)
        else:
            if body["term"] > self.term:
                self.role, self.term, self.voted_for, self.leader = "follower", body["term"], None, None
            getattr(self, f"on_{body['type']}")(message["src"], body)

    def start(self, message):
        self.name = message["body"]["node_id"]
        self.peers = [node for node in message["body"]["node_ids"] if node != self.name]
        self.reply(message, {"type": "init_ok"})
        for loop in (self.election_loop, self.heartbeat_loop):
            threading.Thread(target=loop, daemon=True).start()

    def is_majority(self, count):
        return 2 * count > len(self.peers) + 1

    # Elections

    def reset_election_timer(self):
        self.election_deadline = time.monotonic() + ELECTION_TIMEOUT_S * random.uniform(1, 2)

    def election_loop(self):
        while True:
            time.sleep(max(0, self.election_deadline - time.monotonic()))
            with self.lock:
                if time.monotonic() >= self.election_deadline:
                    self.reset_election_timer()
                    if self.role != "leader":
                        self.start_election()

    def last_entry(self):
        return [self.log[-1]["term"], len(self.log) - 1]

    def start_election(self):
        self.role, self.term, self.voted_for, self.leader = "candidate", self.term + 1, self.name, None
        self.votes = set()
        for peer in self.peers:
            self.send(peer, type="request_vote", term=self.term, last_entry=self.last_entry())
        self.count_vote(self.name)

    def on_request_vote(self, candidate, body):
        is_up_to_date = body["last_entry"] >= self.last_entry()
        granted = body["term"] == self.term and self.voted_for in (None, candidate) and is_up_to_date
        if granted:
            self.voted_for = candidate
            self.reset_election_timer()
        self.send(candidate, type="vote", term=self.term, granted=granted)

    def on_vote(self, voter, body):
        if self.role == "candidate" and body["term"] == self.term and body["granted"]:
            self.count_vote(voter)

    def count_vote(self, voter):
        self.votes.add(voter)
        if self.is_majority(len(self.votes)):
            print(f"{self.name} leads term {self.term}", file=sys.stderr)
            self.role, self.leader = "leader", self.name
            self.next_index = dict.fromkeys(self.peers, len(self.log))
            self.match_index = dict.fromkeys(self.peers, 0)
            self.replicate()

    # Replication

    def heartbeat_loop(self):
        while True:
            time.sleep(HEARTBEAT_INTERVAL_S)
            with self.lock:
                if self.role == "leader":
                    self.replicate()

    def replicate(self):
        for peer in self.peers:
            previous = self.next_index[peer] - 1
            self.send(
                peer,
                type="append_entries",
                term=self.term,
                previous_index=previous,
                previous_term=self.log[previous]["term"],
                entries=self.log[previous + 1 :],
                commit_index=self.commit_index,
            )
        self.advance_commit_index()

    def on_append_entries(self, leader, body):
        if body["term"] < self.term:
            self.send(leader, type="append_result", term=self.term, request_term=body["term"])
            return
        self.role, self.leader = "follower", leader
        self.reset_election_timer()
        previous = body["previous_index"]
        success = previous < len(self.log) and self.log[previous]["term"] == body["previous_term"]
        if success:
            self.store_entries(previous + 1, body["entries"])
            index = previous + len(body["entries"])
            self.commit(min(body["commit_index"], index))
        else:
            index = self.commit_index  # up to here, every leader's log matches
        self.send(leader, type="append_result", term=self.term, request_term=body["term"], index=index, success=success)

    def store_entries(self, first, entries):
        for index, entry in enumerate(entries, first):
            if index == len(self.log) or self.log[index]["term"] != entry["term"]:
                self.log[index:] = [entry]

    def on_append_result(self, peer, body):
        if self.role != "leader" or body["request_term"] != self.term:
            return
        if body["success"]:
            self.match_index[peer] = max(self.match_index[peer], body["index"])
            self.advance_commit_index()
        self.next_index[peer] = max(self.match_index[peer], body["index"]) + 1

    def advance_commit_index(self):
        for index in range(self.commit_index + 1, len(self.log)):
            copies = 1 + sum(matched >= index for matched in self.match_index.values())
            if self.is_majority(copies) and self.log[index]["term"] == self.term:
                self.commit(index)

    # Clients and the state machine

    def on_request(self, message, may_forward=True):
        if self.role == "leader":
            self.waiting[len(self.log)] = self.term, message
            self.log.append({"term": self.term, "request": message["body"]})
            self.replicate()
        elif self.leader and may_forward:
            self.send(self.leader, type="forward", message=message)
        else:
            self.reply(message, error(TEMPORARILY_UNAVAILABLE))

    def commit(self, index):
        self.commit_index = max(self.commit_index, index)
        while self.last_applied < self.commit_index:
            self.last_applied += 1
            entry = self.log[self.last_applied]
            result = self.execute(entry["request"])
            term, message = self.waiting.pop(self.last_applied, (None, None))
            if term == entry["term"]:
                self.reply(message, result)

    def execute(self, request):
        key = request["key"]
        if request["type"] == "write":
            self.store[key] = request["value"]
            return {"type": "write_ok"}
        if key not in self.store:
            return error(KEY_DOES_NOT_EXIST)
        if request["type"] == "read":
            return {"type": "read_ok", "value": self.store[key]}
        if self.store[key] != request["from"]:
            return error(PRECONDITION_FAILED)
        self.store[key] = request["to"]
        return {"type": "cas_ok"}


if __name__ == "__main__":
    raft = Raft()
    for line in sys.stdin:
        with raft.lock:
            raft.handle(json.loads(line))
