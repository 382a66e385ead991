package plugins

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/longtest"
)

var expressionFiles = flag.String("expressions", "testdata/expressions/*.txt", "the files to compare with Node.js")

// evaluate is a JavaScript function that returns the awaited value of an expression as text, or "throws" and the error.
// The text shows what JSON would hide, such as NaN, -0, undefined and the type of an object. Expressions can use
// bytes and hmacKey.
const evaluate = `async expression => {
  globalThis.bytes = Uint8Array.of(1, 2, 3)
  globalThis.hmacKey = (hash = 'SHA-256', secret = bytes, usages = ['sign', 'verify']) =>
    crypto.subtle.importKey('raw', secret, {name: 'HMAC', hash}, false, usages)
  const show = value => {
    if (typeof value === 'string') return JSON.stringify(value)
    if (Object(value) !== value) return Object.is(value, -0) ? '-0' : String(value) + (typeof value === 'bigint' ? 'n' : '')
    if (value instanceof ArrayBuffer) return 'ArrayBuffer(' + new Uint8Array(value) + ')'
    const type = Object.prototype.toString.call(value).slice(8, -1)
    if (value instanceof Date) return type + '(' + value.getTime() + ')'
    if (value[Symbol.iterator]) return type + '[' + Array.from(value, show) + ']'
    if (type !== 'Object') return type + '(' + value + ')'
    return '{' + Object.entries(value).map(([key, member]) => show(key) + ':' + show(member)) + '}'
  }
  try {
    return show(await (0, eval)('(async () => (' + expression + '\n))()'))
  } catch (error) {
    return 'throws ' + error.name + ': ' + error.message
  }
}`

// needNode skips the test unless Node.js is installed and one of its components has the given major version. Other
// versions give other results.
func needNode(t *testing.T, component, major string) {
	t.Helper()

	version, err := exec.CommandContext(t.Context(), "node", "--print", "process.versions."+component).Output()
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip("this test compares results with Node.js:", err)
	}
	if err != nil {
		t.Fatal(err)
	}

	if !strings.HasPrefix(string(version), major+".") {
		t.Skipf("this test compares results with Node.js, and needs %s %s instead of %s", component, major, version)
	}
}

// runNode runs a module in Node.js in UTC, and decodes its JSON output into result.
func runNode(t *testing.T, module string, result any) {
	t.Helper()
	needNode(t, "node", "26")

	var stderr bytes.Buffer
	node := exec.CommandContext(t.Context(), "node", "--input-type=module")
	node.Env = append(os.Environ(), "TZ=UTC", "LC_ALL=en_US.UTF-8")
	node.Stdin, node.Stderr = strings.NewReader(module), &stderr
	out, err := node.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, &stderr)
	}
	must(t, json.Unmarshal(out, result))
}

// The files have one expression a line, and comments that start with //. An expression must have the value that it has
// in the Node.js that javascript/engine/intl-data.mjs names. If its line ends with "// throws TEXT", it must instead
// throw an error whose name or message has TEXT.
func TestExpressionsGiveTheResultsOfNode(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	needNode(t, "cldr", "48")

	files, err := filepath.Glob(*expressionFiles)
	if err != nil || len(files) == 0 {
		t.Fatalf("no files match %s: %v", *expressionFiles, err)
	}
	h := openHost(t)
	module := script(t, "const evaluate = "+evaluate+"\nexport default event => evaluate(event.data)")
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			lines := readExpressions(t, file)
			list, err := json.Marshal(lines)
			must(t, err)
			var inNode []string
			runNode(t, "const evaluate = "+evaluate+", results = []\nfor (const line of "+string(list)+
				") results.push(await evaluate(line))\nconsole.log(JSON.stringify(results))", &inNode)
			for i, line := range lines {
				quoted, err := json.Marshal(line)
				must(t, err)
				out := h.runModule(module, "", event("evt_1", string(quoted)))
				var got string
				if err := json.Unmarshal(out.Body, &got); err != nil {
					t.Errorf("%s\n%s: %v", line, out.Reason, err)
					continue
				}
				_, wantError, marked := strings.Cut(line, " // throws ")
				threw := strings.HasPrefix(got, "throws ")
				if marked != threw || !strings.Contains(got, wantError) || !marked && got != inNode[i] {
					t.Errorf("%s\n    got %s\nNode.js %s", line, got, inNode[i])
				}
			}
		})
	}
}

func readExpressions(t testing.TB, file string) (lines []string) {
	content, err := os.ReadFile(file)
	must(t, err)
	for line := range strings.Lines(string(content)) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "//") {
			lines = append(lines, line)
		}
	}
	return lines
}
