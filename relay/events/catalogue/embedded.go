package catalogue

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"sync"
)

var (
	//go:embed types.json
	builtInTypes []byte
	//go:embed notices.json
	systemEventTypes []byte
)

// embedded has the types that are part of the program.
type embedded struct {
	all, notices []*Type
	byName       map[string]*Type
}

var loadEmbedded = sync.OnceValue(func() embedded {
	x := embedded{byName: map[string]*Type{}}
	x.all = x.read(builtInTypes)
	x.notices = x.read(systemEventTypes)
	return x
})

func (e *embedded) read(source []byte) (types []*Type) {
	if err := json.Unmarshal(source, &types); err != nil {
		panic(err) // cannot happen: a test reads the embedded files
	}
	for _, t := range types {
		var b bytes.Buffer
		_ = json.Compact(&b, t.Sample) // cannot fail: the sample is valid JSON
		t.Sample, e.byName[t.Name] = b.Bytes(), t
		t.setReferences(t.References)
	}
	return types
}

// AllBuiltIn returns the built-in types in the order of types.json. Callers must not change the slice.
func AllBuiltIn() []*Type { return loadEmbedded().all }

// BuiltIn returns the built-in type or system event with the given name.
func BuiltIn(name string) (*Type, bool) {
	t, ok := loadEmbedded().byName[name]
	return t, ok
}
