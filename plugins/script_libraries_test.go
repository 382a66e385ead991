//go:build e2e

package plugins

import (
	"encoding/base64"
	"encoding/json"
	"os/exec"
	"reflect"
	"testing"
)

// Each script is bundled with esbuild, and runs with the default limits.
func TestE2E_BundledLibrariesGiveTheResultsOfNode(t *testing.T) {
	const dir = "../testdata/plugins/"
	h := openHost(t)
	for _, name := range []string{"luxon", "dayjs", "zod", "uuid", "fast-xml-parser", "jose"} {
		t.Run(name, func(t *testing.T) {
			esbuild := exec.CommandContext(t.Context(), dir+"node_modules/.bin/esbuild", dir+"libraries/"+name+".js",
				"--bundle", "--format=esm")
			esbuild.Stderr = t.Output()
			bundle, err := esbuild.Output()
			if err != nil {
				t.Fatalf("esbuild, which testdata/plugins/install installs: %v", err)
			}
			in := event("evt_1", `{"total":1234.5,"email":"ada@example.com"}`)
			var got, want any
			runNode(t, "import transform from 'data:text/javascript;base64,"+base64.StdEncoding.EncodeToString(bundle)+
				"'\nconsole.log(JSON.stringify(await transform("+string(in.Body)+")))", &want)
			out := h.runModule(script(t, string(bundle)), "", in)
			if err := json.Unmarshal(out.Body, &got); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s\n    got %v\nNode.js %v", out.Reason, got, want)
			}
		})
	}
}
