package metastate

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// pluginFormats returns samples of the commands for modules, versions and chains, and the rows that they write.
func pluginFormats(t testing.TB) map[string][]byte {
	all, rows := map[string][]byte{}, statetest.NewMemory(nil)
	sum := sha256.Sum256([]byte("module"))
	chain := []relay.ChainEntry{{Name: "redact", OnError: relay.OnErrorRetry}, {Name: "redact@1", Config: []byte(`{"a":"<"}`), OnError: relay.OnErrorDrop}}
	plugin := &relay.Plugin{Tenant: 1, Name: "redact", SHA256: "120970d812836f19888625587a4606a5ad23cef31c8684e601771552548fc6b9", Exports: []string{"memory", "transform"},
		Trial: relay.Trial{Event: "order.created", Decision: relay.DecisionError, Reason: "r", MicroS: 1, Fuel: 2, Memory: 3}, CreatedAt: 7}
	large := &UploadModuleChunk{Stamp: 7, Sum: [32]byte{1}, Size: 10*ModuleChunk + 1, Number: 10, Bytes: []byte("x")}
	for i, c := range []struct {
		name    string
		command interface{ Encode() ([]byte, error) }
		rows    map[string][]byte
	}{
		{"stage module", &UploadModuleChunk{Stamp: 7, Sum: sum, Size: 6, Bytes: []byte("module")}, map[string][]byte{"module": keyModule(sum[:]), "chunk": keyChunk(sum[:], 0)}},
		{"stage part", large, map[string][]byte{"module staged": keyModule(large.Sum[:])}},
		{"put plugin", &PutPlugin{Plugin: plugin}, map[string][]byte{"plugin": keyPlugin(1, "redact", 1), "last version": keyName(tableLast, 1, "redact"), "module named": keyModule(sum[:])}},
		{"put webhook chain", &PutWebhook{Stamp: 7, Webhook: &relay.Webhook{ID: "w", Tenant: 1, Plugins: chain}}, map[string][]byte{"chain": keyChain(1, 3), "revision": rowRevision}},
		{"put quarantine", &PutQuarantine{1, "w", relay.Quarantine{Name: "redact", Version: 1, Reason: "r", At: 7}}, map[string][]byte{"webhook chain": keyWebhook(1, 1)}},
		{"release", &LiftQuarantine{1, "w", "redact"}, nil},
		{"put webhook", &PutWebhook{Stamp: 7, Webhook: &relay.Webhook{ID: "w", Tenant: 1, Ordinal: 1, Version: 6}}, nil},
		{"forget chains", &CollectGarbage{OldestChains: []ChainRef{{1, 4}}}, map[string][]byte{"chain floor": keyChain(1, 4)}},
		{"delete plugin", &DeletePlugin{Stamp: 9, Tenant: 1, Name: "redact", Version: 1}, map[string][]byte{"plugin deleted": keyPlugin(1, "redact", 1)}},
		{"forget plugin", &CollectGarbage{Plugins: []PluginRef{{1, "redact", 1}}, Modules: [][]byte{large.Sum[:]}, StagedBefore: 8}, nil},
	} {
		b, err := c.command.Encode()
		if err != nil {
			t.Fatal(err)
		}
		if r, err := (FSM{}).Apply(rows, uint64(i+1), b); err != nil || r.Err != nil {
			t.Fatalf("%s: %+v %v", c.name, r, err)
		}
		if c.name != "put webhook" {
			all["command "+c.name] = b
		}
		for name, key := range c.rows {
			v, ok := rows.Rows[string(key)]
			if !ok {
				t.Fatalf("%s leaves no row %s", c.name, name)
			}
			all["row "+name] = bytes.Clone(v)
		}
	}
	all["key plugin"], all["key last version"] = keyPlugin(1, "redact", 300), keyName(tableLast, 1, "redact")
	all["key use"], all["key quarantine"] = keyUse(useNamed, 1, "redact", 3, 9), keyUse(useQuarantined, 1, "redact", 3, 9)
	all["key chain"], all["key module"], all["key chunk"] = keyChain(9, 3), keyModule(sum[:]), keyChunk(sum[:], 300)
	return all
}
