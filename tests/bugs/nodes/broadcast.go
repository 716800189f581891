// A node for the broadcast workload. One goroutine for each value and neighbour resends until it is acknowledged.
package main

import (
	"encoding/json"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const replyTimeout = 500 * time.Millisecond

type fields map[string]any

type request struct {
	Type      string              `json:"type"`
	MsgID     int                 `json:"msg_id"`
	InReplyTo int                 `json:"in_reply_to"`
	NodeID    string              `json:"node_id"`
	Topology  map[string][]string `json:"topology"`
	Message   int                 `json:"message"`
}

type node struct {
	sync.Mutex
	name       string
	neighbours []string
	seen       map[int]bool
	values     []int
	lastID     int
	callbacks  map[int]func() // by msg_id
}

func (n *node) send(dest string, body fields) {
	if err := json.NewEncoder(os.Stdout).Encode(fields{"src": n.name, "dest": dest, "body": body}); err != nil {
		log.Fatal(err)
	}
}

// call sends a request and returns after the timeout. If a reply arrives before that, onReply runs.
func (n *node) call(dest string, body fields, onReply func()) {
	n.Lock()
	n.lastID++
	id := n.lastID
	n.callbacks[id], body["msg_id"] = onReply, id
	n.send(dest, body)
	n.Unlock()

	time.Sleep(replyTimeout)

	n.Lock()
	delete(n.callbacks, id)
	n.Unlock()
}

func (n *node) deliver(neighbour string, value int, acknowledged *atomic.Bool) {
	for {
		n.call(neighbour, fields{"type": "broadcast", "message": value}, func() { acknowledged.Store(true) })
		if acknowledged.Load() {
			return
		}
	}
}

func (n *node) learn(value int, source string) {
	if n.seen[value] {
		return
	}
	n.seen[value] = true
	n.values = append(n.values, value)
	for _, neighbour := range n.neighbours {
		acknowledged := new(atomic.Bool)
		if neighbour != source {
			go n.deliver(neighbour, value, acknowledged)
		}
	}
}

func (n *node) handle(source string, body request) {
	reply := fields{"type": body.Type + "_ok", "in_reply_to": body.MsgID}
	switch body.Type {
	case "init":
		n.name = body.NodeID
	case "topology":
		n.neighbours = body.Topology[n.name]
	case "broadcast":
		n.learn(body.Message, source)
	case "read":
		reply["messages"] = n.values
	default:
		if onReply, ok := n.callbacks[body.InReplyTo]; ok {
			onReply()
		}
		return
	}
	n.send(source, reply)
}

func main() {
	n := &node{seen: map[int]bool{}, values: []int{}, callbacks: map[int]func(){}}
	for input := json.NewDecoder(os.Stdin); ; {
		var message struct {
			Src  string  `json:"src"`
			Body request `json:"body"`
		}
		if err := input.Decode(&message); err != nil {
			log.Fatal(err)
		}
		n.Lock()
		n.handle(message.Src, message.Body)
		n.Unlock()
	}
}
