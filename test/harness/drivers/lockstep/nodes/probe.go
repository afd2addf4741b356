// The probe of Conformance.ts, with a goroutine for each request.
package main

import (
	"crypto/rand"
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"time"
)

type object = map[string]any

type message struct {
	Src, Dest string
	Body      object
}

var mode = strings.Join(os.Args[1:], "")

func reply(request message, body object) {
	body["in_reply_to"] = request.Body["msg_id"]
	json.NewEncoder(os.Stdout).Encode(object{"src": request.Dest, "dest": request.Src, "body": body})
}

func readDevice(path string) []byte {
	device, _ := os.Open(path)
	defer device.Close()
	drawn := make([]byte, 8)
	device.Read(drawn)
	return drawn
}

func echo(request message) {
	for mode == "spins" {
	}
	for mode == "polls" {
		time.Now()
	}
	// A call that is never made does not keep a program from running.
	if mode == "debugs" {
		exec.Command("true").Run()
	}
	if mode == "crashes" {
		panic("out of luck")
	}
	before := time.Now()
	time.Sleep(time.Second)
	<-time.After(2 * time.Second)
	seen := object{"slept_ms": time.Since(before).Milliseconds(), "wall_ms": time.Now().UnixMilli()}
	drawn, order := make([]byte, 8), ""
	rand.Read(drawn)
	for key := range map[string]bool{"a": true, "b": true, "c": true, "d": true, "e": true} {
		order += key
	}
	starts, _ := os.ReadFile(request.Dest)
	seen["random"] = [][]byte{drawn, readDevice("/dev/urandom"), readDevice("/dev/random")}
	seen["order"], seen["starts"] = order, len(starts)
	reply(request, object{"type": "echo_ok", "echo": seen})
}

func main() {
	for input := json.NewDecoder(os.Stdin); ; {
		var request message
		if input.Decode(&request) != nil {
			return
		}
		if request.Body["type"] != "init" {
			go echo(request)
			continue
		}
		starts, _ := os.ReadFile(request.Dest)
		os.WriteFile(request.Dest, append(starts, '.'), 0o644)
		reply(request, object{"type": "init_ok"})
	}
}
