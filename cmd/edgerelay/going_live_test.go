//go:build unix

package main

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestPagesThatLeadToGoingLiveAreShort(t *testing.T) {
	text := servertest.ReadFile(t, "README.md")
	for _, page := range []string{"quickstart", "installing", "cluster", "going-live"} {
		text += servertest.ReadFile(t, "relay/docs/"+page+".md")
	}

	if words := len(strings.Fields(text)); words >= 5000 {
		t.Errorf("a new user reads %d words; move details to other pages", words)
	}
}

func codeBlocks(markdown, language string) (blocks []string) {
	for _, m := range regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```$").FindAllStringSubmatch(markdown, -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

// walkthrough runs commands of the manual, with addresses on loopback in the place of its hosts.
type walkthrough struct {
	*terminal
	onLoopback *strings.Replacer
	steps      int
}

func newWalkthrough(t *testing.T) *walkthrough {
	free, err := child.FreeAddresses(7)
	if err != nil {
		t.Fatal(err)
	}

	slack := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(slack.Close)
	slackCA := filepath.Join(t.TempDir(), "slack.pem")
	clitest.WriteFile(t, slackCA, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: slack.Certificate().Raw})))

	onLoopback := strings.NewReplacer(
		"10.0.0.1:8080", free[0], "10.0.0.2:8080", free[1], "10.0.0.3:8080", free[2],
		"10.0.0.1:7070", free[3], "10.0.0.2:7070", free[4], "10.0.0.3:7070", free[5],
		"webhooks.example.com:8080", free[0], "login.example.com", free[6],
		"--url https://hooks.slack.com", "--ca "+slackCA+" --url "+slack.URL,
		"public-url: https://", "allow-destinations: [127.0.0.1]\npublic-url: https://",
		"doctor --going-live", "doctor --going-live --skip sign-in")

	dir := t.TempDir()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(program, filepath.Join(dir, "edgerelay")); err != nil {
		t.Fatal(err)
	}

	env := append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
	w := &walkthrough{terminal: openTerminal(t, dir, env), onLoopback: onLoopback}
	t.Cleanup(func() { t.Log(w) })
	return w
}

// run waits until the commands have succeeded. doctor may try again, because it fails while a busy machine slows a
// node down.
func (w *walkthrough) run(commands string) {
	w.t.Helper()
	commands = doctorLine.ReplaceAllString(commands, "until $0; do sleep 1; done")

	w.steps++
	end := fmt.Sprintf("end of step %d.", w.steps)
	w.paste(w.onLoopback.Replace(commands) + "\necho " + end + "\n")
	w.eventually(commands, func() bool { return w.shows(end) })
}

var doctorLine = regexp.MustCompile(`(?m)^edgerelay doctor.*`)

func (w *walkthrough) configure(node int, settings string) {
	w.run(fmt.Sprintf("cat >> %d/config.yaml <<'END'\n%s\nEND", node, settings))
}

func (w *walkthrough) waitUntilReady(scheme string, node int) {
	w.run(fmt.Sprintf("until curl -fs --cacert api.pem %s://10.0.0.%d:8080/readyz; do sleep 0.2; done", scheme, node))
}
