// A skeleton of a node. Run it with: go run node.go PORT PEERS. It accepts connections and splits the input into lines. Comments mark what each level adds.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
)

// Message has pointers, which are nil if a field is missing or null. Level 2: check each before you use it.
// Data must be there even if it is null, so it stays JSON text: empty if missing, else "null" or a number such as "521".
type Message struct {
	Type       *string         `json:"msg_type"`
	ID         *int64          `json:"msg_id"`
	Forwarder  *int64          `json:"msg_forwarder"`
	Originator *int64          `json:"msg_originator"`
	TTL        *int64          `json:"ttl"`
	Data       json.RawMessage `json:"data"`
}

// Link is one connection. Level 3: which peer is at its other end, and when was it last seen?
type Link struct {
	conn net.Conn
}

// Node is the state of the node. The mutex is held while a message is processed.
type Node struct {
	sync.Mutex
	id, counter int64
}

func (node *Node) create(kind string, ttl int64, data *int64) Message {
	node.counter++
	number, id := node.counter, node.id
	text, _ := json.Marshal(data)
	return Message{&kind, &number, &id, &id, &ttl, text}
}

func (link *Link) send(message Message) {
	line, _ := json.Marshal(message)
	link.conn.Write(append(line, '\n'))
}

func (node *Node) serve(link *Link) {
	defer link.conn.Close()
	lines := bufio.NewScanner(link.conn)
	// Level 2: how long may a line be (lines.Buffer)? Is it valid UTF-8 (utf8.Valid)? json.Unmarshal does not check that.
	for lines.Scan() {
		var message Message
		if json.Unmarshal(lines.Bytes(), &message) != nil {
			continue
		}
		node.Lock()
		node.respond(link, message)
		node.Unlock()
	}
}

func (node *Node) respond(link *Link, message Message) {
	// Level 1: answer a PING.
	// Level 3: record that the forwarder has just been seen.
	// Level 4: ignore duplicates, forward a PRIME, remember the largest.
	// Level 5a: connect to the originator of a PRIME.
	// Level 6: verify the PRIME (math/big).
}

// Level 3: connect to the peers in os.Args[2]. Ping them every 5 s, and evict silent ones every second.
// Level 6: search for the next prime every 10 s, the first time after a random delay of up to 10 s.

func main() {
	port, err := strconv.ParseInt(os.Args[1], 10, 64)
	if err != nil {
		panic(err)
	}
	listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		panic(err)
	}
	node := &Node{id: port}
	for {
		if conn, err := listener.Accept(); err == nil {
			go node.serve(&Link{conn})
		}
	}
}
