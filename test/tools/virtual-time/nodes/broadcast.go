// broadcast: tells each peer once, as test/tools/search/nodes/no-retry.wrong.cjs does. It passes without faults.
package main

import (
	"encoding/json"
	"os"
)

type body struct {
	Type      string   `json:"type"`
	MsgID     int      `json:"msg_id,omitempty"`
	InReplyTo int      `json:"in_reply_to,omitempty"`
	NodeIDs   []string `json:"node_ids,omitempty"`
	Message   *int     `json:"message,omitempty"`
	Messages  *[]int   `json:"messages,omitempty"`
}

type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

func main() {
	input := json.NewDecoder(os.Stdin)
	output := json.NewEncoder(os.Stdout)
	values := []int{}
	var nodes []string
	nextID := 0
	for {
		var request message
		if input.Decode(&request) != nil {
			return
		}
		self := request.Dest
		reply := body{Type: request.Body.Type + "_ok", InReplyTo: request.Body.MsgID}
		switch request.Body.Type {
		case "tell_ok":
			continue
		case "init":
			nodes = request.Body.NodeIDs
		case "read":
			reply.Messages = &values
		case "tell":
			values = append(values, *request.Body.Message)
		case "broadcast":
			values = append(values, *request.Body.Message)
			for _, node := range nodes {
				if node != self {
					nextID++
					output.Encode(message{self, node, body{Type: "tell", MsgID: nextID, Message: request.Body.Message}})
				}
			}
		}
		output.Encode(message{self, request.Src, reply})
	}
}
