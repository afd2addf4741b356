// Starts a child process, which Go cannot do in WebAssembly.
package main

import "os/exec"

func main() {
	exec.Command("true").Run()
}
