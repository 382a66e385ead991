package plugins

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// calling returns a module that calls one import and then returns code. Its memory starts with text.
func calling(imported, text string, code int32, args ...int32) []byte {
	return (&module{
		imports: []string{imported}, data: dataSegment(text),
		functions: []function{{body: join(callFirst(args...), i32(code))}},
	}).binary()
}

func TestUploadReportsLaterImports(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for later, module := range map[bool][]byte{true: calling("attempt_at", "", 0), false: calling("input", "", 0, 0, 0)} {
		found, err := h.Inspect(t.Context(), 1, module, nil)
		if err != nil {
			t.Fatal(err)
		}
		if found.Done(); found.LaterImports != later {
			t.Errorf("LaterImports is %v, want %v", found.LaterImports, later)
		}
	}
}

func TestResultKeepsNothingOfAnEarlierRun(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	chain := []relay.ResolvedPlugin{
		h.add("time", calling("attempt_at", "", 0), ""),
		h.add("method", calling("method_set", "put", 0, 0, 3), ""),
		h.add("path", calling("path_set", "/a b", 0, 0, 4), ""),
		h.add("raw", calling("output_raw", "a/b\xff\x00", 1, 0, 3, 3, 2), ""),
	}
	var out relay.ChainResult
	h.Run(chain, event("evt_1", "{}"), &out)
	if out.Method != "PUT" || out.Path != "/a%20b" || out.ContentType != "a/b" || string(out.Body) != "\xff\x00" ||
		!out.UsesAttemptAt || out.Reusable {
		t.Errorf("first run: %+v", out)
	}
	h.Run([]relay.ResolvedPlugin{h.add("plain", calling("input", "", 0, 0, 0), "")}, event("evt_2", "{}"), &out)
	if out.Method+out.Path+out.ContentType != "" || out.UsesAttemptAt || !out.Reusable {
		t.Errorf("second run: %+v", out)
	}
}
