package javascript

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/plugins/wasm"
)

// packageFile matches a file of an npm package. Its group is the package's name.
var packageFile = regexp.MustCompile(`^.*node_modules/((?:@[^/]+/)?[^/]+)`)

// WithLargestImports adds the largest files and packages of a bundle to a message about its size. It returns the
// message unchanged for anything other than a bundle.
func WithLargestImports(message string, script []byte) string {
	const named = 5

	sizes := importSizes(script)
	if len(sizes) == 0 {
		return message
	}

	names := slices.SortedFunc(maps.Keys(sizes), func(a, b string) int {
		return cmp.Or(cmp.Compare(sizes[b], sizes[a]), cmp.Compare(a, b))
	})

	var largest []string
	for _, name := range names[:min(len(names), named)] {
		largest = append(largest, fmt.Sprintf("%s (%s)", name, wasm.Size(sizes[name])))
	}
	return message + ". The largest parts of the script are " + strings.Join(largest, ", ")
}

// importSizes returns how many bytes of a bundle come from each package, and from each of the author's files.
func importSizes(script []byte) map[string]int {
	sizes := map[string]int{}
	name := ""
	for line := range bytes.Lines(script) {
		if comment := sourceComment.FindSubmatch(line); comment != nil {
			name = string(comment[1])
			if file := packageFile.FindStringSubmatch(name); file != nil {
				name = file[1]
			}
		}

		if name != "" {
			sizes[name] += len(line)
		}
	}
	return sizes
}
