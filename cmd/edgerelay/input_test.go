package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// textEncodings has the encodings in which editors, spreadsheets and shells save text.
var textEncodings = map[string]func(text string) string{
	"UTF-8":             func(text string) string { return text },
	"UTF-8 with a mark": func(text string) string { return "\ufeff" + text },
	"UTF-16LE":          func(text string) string { return utf16Text(binary.LittleEndian, text) },
	"UTF-16BE":          func(text string) string { return utf16Text(binary.BigEndian, text) },
}

func utf16Text(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

// saveEncoded writes a file in one of these encodings.
func saveEncoded(t *testing.T, saving, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte(textEncodings[saving](strings.ReplaceAll(text, "\n", "\r\n"))), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// The program reads all files that users save on Windows.
func TestFilesAsWindowsSavesThem(t *testing.T) {
	t.Parallel()
	key := strings.Repeat("k", 20)
	for saving := range textEncodings {
		t.Run(saving, func(t *testing.T) {
			n := startNode(t, t.TempDir(), "--config", saveEncoded(t, saving, "\nstrict-numbers: true\nadmin-key-file: "+saveEncoded(t, saving, key+"\n")+"\n"))
			run := func(args ...string) clitest.Result {
				t.Helper()
				return clitest.Run(t, n.URL, append(args, "--api-key", "\ufeff"+key+"\r")...)
			}
			run("publish", "--file", saveEncoded(t, saving, "\n  {\"event\":\"order.created\",\"data\":{\"n\":1}}\n\n{\"event\":\"order.created\",\"data\":{\"n\":2}}  \n")).Want(t, 0, "2 accepted, 0 duplicates, 0 failed")
			run("publish", "--file", saveEncoded(t, saving, "[\n{\n\"event\":\"order.created\",\n\"data\":{}\n},\n{\"event\":\"order.created\",\"data\":{}}]\n")).Want(t, 0, "2 accepted, 0 duplicates, 0 failed")
			run("publish", "order.created", "--data", "@"+saveEncoded(t, saving, "{\n\"name\": \"Zoë\"}\n")).Want(t, 0, "order.created")
			run("publish", "order.created", "--data", "@"+saveEncoded(t, saving, "{\"n\": 12345678901234567890}")).Want(t, 1, "data.n")
			run("event-types", "put", "invoice.sent", "--schema", "@"+saveEncoded(t, saving, "{\"type\": \"object\"}\n")).Want(t, 0, "invoice.sent")
			cases := saveEncoded(t, saving, "[{\"about\": \"an email\", \"event\": \"order.created\", \"data\": {\"email\": \"a\"}, \"config\": {\"fields\": [\"email\"]}, \"expect\": {\"decision\": \"output\"}}]\n")
			command(t, n.URL, "plugins", "test", "../../plugins/examples/redact.wasm", "--cases", cases).Want(t, 0, "ok     an email")
		})
	}
}

// With --file -, each line is published as soon as it is written.
func TestPublishFollowsALog(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0], "publish", "-f", "-")
	cmd.Env = append(os.Environ(), "EDGERELAY_SERVER="+n.URL)
	var out bytes.Buffer
	cmd.Stdout = &out
	log, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		id := fmt.Sprint("log_", i)
		if _, err := io.WriteString(log, `{"id":"`+id+`","event":"order.created","data":{}}`+"\n"); err != nil {
			t.Fatal(err)
		}
		servertest.Eventually(t, "line "+id, func() bool { return apiOf(n).Ask(t, "GET", "/api/events/"+id, "").Status == 200 })
	}
	log.Close()
	if err := cmd.Wait(); err != nil || out.String() != "3 accepted, 0 duplicates, 0 failed\n" {
		t.Errorf("%v, %s", err, out.String())
	}
}
