//go:build slow

package main

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// doctor names a script of the previous release exactly if uploading it again makes a version with another engine.
func TestUpgrade_DoctorNamesScriptsOfThePreviousRelease(t *testing.T) {
	old, err := child.StartCluster(t.Context(), previousRelease(t), t.TempDir(), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(old.Stop)
	push := func() (version any) {
		const source = "export default event => { event.data.marked = true }"
		apiOf(old.Nodes[0]).WaitReady(t)
		answer := apiOf(old.Nodes[0]).Ask(t, "POST", "/api/plugins?name=mark", source, "Content-Type: text/javascript")
		return answer.Object(t)["version"]
	}
	push()
	apiOf(old.Nodes[0]).Subscribe(t, "http://127.0.0.1:1/orders", `,"plugins":[{"name":"mark"}]`)
	old.Nodes[0].Stop()

	old.Program = ""
	if err := old.Start(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	node := old.Nodes[0]
	apiOf(node).WaitReady(t)
	const finding = "JavaScript engine of an earlier release"
	named := strings.Contains(command(t, node.URL, "doctor").Out, finding)
	if version := push(); named != (version == 2.0) {
		t.Errorf("the upload gave version %v, and doctor named the script: %v", version, named)
	}
	if out := command(t, node.URL, "doctor").Out; strings.Contains(out, finding) {
		t.Errorf("after the upload:\n%s", out)
	}
}
