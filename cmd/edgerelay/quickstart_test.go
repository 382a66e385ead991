//go:build unix

package main

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The quick starts and the recipes work when they are pasted into two terminals, block by block.
func TestQuickStarts(t *testing.T) {
	t.Parallel()
	skipWithout(t, "bash", "curl", "python3", "awk")
	for _, path := range []string{"README.md", "relay/docs/quickstart.md", "relay/docs/recipes.md"} {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			api, second := pasteDocument(t, filepath.Join("../..", path))

			events := regexp.MustCompile(`"id":"(evt_[^"]+)"`).FindAllStringSubmatch(get(api, "/api/events"), -1)
			if len(events) < 2 {
				t.Fatalf("%d events were published\n%s", len(events), second)
			}
			for _, e := range events {
				second.eventually("the receiver prints "+e[1], func() bool { return second.shows(`{"id":"` + e[1] + `"`) })
			}
		})
	}
}

func skipWithout(t *testing.T, tools ...string) {
	for _, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}
}

var (
	shellBlock = regexp.MustCompile("(?ms)^```sh\n(.*?)^```$")
	installing = regexp.MustCompile(`(?m)^(go install|git clone|make|sudo) `)
)

// pasteDocument runs the shell blocks of a document in order. The node runs in one terminal, everything else in
// another. Blocks that install or build something are skipped. It returns the node's address and the second terminal.
func pasteDocument(t *testing.T, path string) (api string, second *terminal) {
	markdown, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	addresses, err := child.FreeAddresses(2)
	if err != nil {
		t.Fatal(err)
	}
	api, receiver := addresses[0], addresses[1]
	_, port, _ := net.SplitHostPort(receiver)
	elsewhere := strings.NewReplacer("127.0.0.1:8080", api, "127.0.0.1:3000", receiver, `("127.0.0.1", 3000)`, `("127.0.0.1", `+port+`)`,
		"kill $!\n", "kill $!\nwait $! || true\n") // the next command comes sooner than a person types it
	dir := t.TempDir()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(program, filepath.Join(dir, "edgerelay")); err != nil {
		t.Fatal(err)
	}
	env := append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "EDGERELAY_HTTP_ADDR="+api, "EDGERELAY_SERVER=http://"+api)
	first, second := openTerminal(t, dir, env), openTerminal(t, dir, env)
	if !bytes.Contains(markdown, []byte("receiver.py")) { // the document refers to the quick start's receiver
		script := servertest.CodeBlock(t, "relay/docs/quickstart.md", "## Start a receiver", "sh", 0)
		markdown = fmt.Appendf(nil, "```sh\n%s\n```\n%s", script, markdown)
	}

	pasted := 0
	for _, block := range shellBlock.FindAllStringSubmatch(string(markdown), -1) {
		text := elsewhere.Replace(block[1])
		switch {
		case installing.MatchString(text):
			continue
		case strings.HasPrefix(text, "edgerelay serve"):
			first.paste(text)
			first.eventually("the node is ready", func() bool { return get(api, "/readyz") != "" })
		case strings.HasPrefix(text, "edgerelay webhooks failures"):
			second.eventually("a delivery has failed", func() bool { return strings.Contains(get(api, "/api/events?status=dead"), "evt_") })
			fallthrough
		default:
			pasted++
			end := fmt.Sprintf("end of block %d", pasted)
			second.paste(text + "echo " + end + "\n")
			second.eventually(end, func() bool { return second.shows(end) })
		}
		if strings.Contains(text, "receiver.py &") {
			second.eventually("the receiver listens", func() bool {
				conn, err := net.Dial("tcp", receiver)
				if err == nil {
					conn.Close()
				}
				return err == nil
			})
		}
	}
	return api, second
}

// get returns the body of a successful response, or "".
func get(address, path string) string {
	resp, err := http.Get("http://" + address + path)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != 200 {
		return ""
	}
	return string(text)
}

// terminal is a shell into which a test pastes text. It ends at the first command that fails.
type terminal struct {
	t     *testing.T
	stdin io.Writer
	done  chan struct{}

	mu     sync.Mutex
	output bytes.Buffer
}

func openTerminal(t *testing.T, dir string, env []string) *terminal {
	t.Helper()
	shell := exec.Command("bash", "-e", "-o", "pipefail", "-s")
	shell.Dir, shell.Env = dir, env
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a process group, to stop all processes of the shell
	stdin, err := shell.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	shown, output, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	term := &terminal{t: t, stdin: stdin, done: make(chan struct{})}
	shell.Stdout, shell.Stderr = output, output
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	output.Close()
	go func() {
		_ = shell.Wait()
		close(term.done)
	}()
	closed := make(chan struct{})
	go func() {
		_, _ = io.Copy(term, shown) // ends with the last process that writes
		close(closed)
	}()
	t.Cleanup(func() {
		_ = syscall.Kill(-shell.Process.Pid, syscall.SIGTERM) // the group may have ended
		<-closed
		shown.Close()
	})
	return term
}

// Write records the output of the terminal.
func (term *terminal) Write(text []byte) (int, error) {
	term.mu.Lock()
	defer term.mu.Unlock()
	return term.output.Write(text)
}

func (term *terminal) String() string {
	term.mu.Lock()
	defer term.mu.Unlock()
	return term.output.String()
}

func (term *terminal) shows(text string) bool { return strings.Contains(term.String(), text) }

func (term *terminal) paste(text string) {
	term.t.Helper()
	if _, err := io.WriteString(term.stdin, text); err != nil {
		term.t.Fatalf("%v\n%s", err, term)
	}
}

// eventually waits for a condition while the shell runs.
func (term *terminal) eventually(what string, ready func() bool) {
	term.t.Helper()
	servertest.Eventually(term.t, what, func() bool {
		select {
		case <-term.done:
			term.t.Fatalf("a command failed before: %s\n%s", what, term)
		default:
		}
		return ready()
	})
}
