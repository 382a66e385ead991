package metastate

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// stage uploads the given chunks of a module, or all of them if none is given.
func (b *metaBench) stage(module []byte, stamp int64, numbers ...int) (last *Result) {
	b.Helper()
	sum := sha256.Sum256(module)
	if numbers == nil {
		for i := 0; i*ModuleChunk < len(module); i++ {
			numbers = append(numbers, i)
		}
	}
	for _, n := range numbers {
		last = b.apply((&UploadModuleChunk{Stamp: stamp, Sum: sum, Size: len(module), Number: n, Bytes: module[n*ModuleChunk : min((n+1)*ModuleChunk, len(module))]}).Encode())
	}
	return last
}

// push creates a plugin version from a small module.
func (b *metaBench) push(tenant uint32, name, content string) *Result {
	b.Helper()
	b.stage([]byte(content), 1)
	return b.apply((&PutPlugin{Plugin: &relay.Plugin{Tenant: tenant, Name: name, SHA256: digest([]byte(content))}}).Encode())
}

func (b *metaBench) delete(tenant uint32, name string, version int) *Result {
	b.Helper()
	return b.apply((&DeletePlugin{Stamp: 5, Tenant: tenant, Name: name, Version: version}).Encode())
}

// chain sets the plugins of a webhook, which it creates if necessary.
func (b *metaBench) chain(tenant uint32, id string, refs ...string) *Result {
	b.Helper()
	w, err := FindWebhook(b.rows, tenant, id)
	if err != nil {
		b.Fatal(err)
	}
	if w == nil {
		w = &relay.Webhook{Tenant: tenant, ID: id}
	}
	w.Plugins = nil
	for _, ref := range refs {
		w.Plugins = append(w.Plugins, relay.ChainEntry{Name: ref, OnError: relay.OnErrorRetry})
	}
	return b.apply((&PutWebhook{Stamp: 4, Webhook: w}).Encode())
}

func digest(module []byte) string {
	sum := sha256.Sum256(module)
	return hex.EncodeToString(sum[:])
}

func (b *metaBench) refs(r *Result) string {
	b.Helper()
	if r.Err != nil {
		return r.Err.Code
	}
	var refs []string
	for _, p := range r.Plugins {
		refs = append(refs, p.Ref())
	}
	return strings.Join(refs, " ")
}

func TestModuleIsUploadedInChunks(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	module := bytes.Repeat([]byte("0123456789"), ModuleChunk/4) // 2.5 chunks
	sum := sha256.Sum256(module)
	name := func() string {
		return b.refs(b.apply((&PutPlugin{Plugin: &relay.Plugin{Tenant: 1, Name: "a", SHA256: digest(module)}}).Encode()))
	}
	b.stage(module, 7, 2, 2)
	if got, err := ReadModule(b.rows, sum[:]); got != nil || err != nil || name() != relay.CodeUnavailable {
		t.Fatalf("a third of it is %d bytes, %v", len(got), err)
	}
	b.stage(module, 9, 0, 1, 1) // another upload sends the missing chunks, and some again
	if got, err := ReadModule(b.rows, sum[:]); !bytes.Equal(got, module) || err != nil {
		t.Fatalf("%d bytes, want %d; %v", len(got), len(module), err)
	}
	for n := range b.rows.Rows {
		if n[0] == tableModule && len(b.rows.Rows[n]) > 100 {
			t.Errorf("its row: %s", b.rows.Rows[n])
		}
	}
	drop := func(before int64) {
		t.Helper()
		sums, err := UnreferencedModules(b.rows, before)
		if err != nil {
			t.Fatal(err)
		}
		b.apply((&CollectGarbage{Modules: sums, StagedBefore: before}).Encode())
	}
	drop(9)
	if name() != "a@1" {
		t.Fatal("what was staged just now is gone")
	}
	drop(100)
	b.delete(1, "a", 0)
	b.apply((&CollectGarbage{Plugins: []PluginRef{{1, "a", 1}}}).Encode())
	b.stage(module, 200, 1) // a new upload begins
	drop(200)
	if got, err := ReadModule(b.rows, sum[:]); !bytes.Equal(got, module) || err != nil {
		t.Fatalf("%d bytes, %v", len(got), err)
	}
	drop(201)
	if n := len(b.rows.Rows); n != 2 { // the last revision and the last version number
		t.Errorf("%d rows are left: %q", n, b.rows.Rows)
	}
}

func TestModuleWithWrongBytesIsRefused(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	good := UploadModuleChunk{Sum: sha256.Sum256([]byte("ab")), Size: 2, Bytes: []byte("ab")}
	for _, c := range []struct {
		what   string
		change func(c *UploadModuleChunk)
	}{
		{"other bytes", func(c *UploadModuleChunk) { c.Bytes = []byte("ba") }},
		{"too few", func(c *UploadModuleChunk) { c.Bytes = c.Bytes[:1] }},
		{"too many", func(c *UploadModuleChunk) { c.Bytes = []byte("abc") }},
		{"no such part", func(c *UploadModuleChunk) { c.Number = 1 }},
		{"a number out of all bounds", func(c *UploadModuleChunk) { c.Number = 1<<31 - 1 }},
		{"nothing", func(c *UploadModuleChunk) { c.Size, c.Bytes = 0, nil }},
		{"too large", func(c *UploadModuleChunk) { c.Size, c.Bytes = MaxModule+1, make([]byte, ModuleChunk) }},
	} {
		bad := good
		c.change(&bad)
		if code := b.code(bad.Encode()); code != relay.CodeInvalid || len(b.rows.Rows) != 0 {
			t.Errorf("%s: %q, %d rows", c.what, code, len(b.rows.Rows))
		}
	}
	large := UploadModuleChunk{Sum: [32]byte{1}, Size: ModuleChunk + 1, Bytes: make([]byte, ModuleChunk)}
	b.apply(large.Encode())
	large.Size++
	if code := b.code(large.Encode()); code != relay.CodeInvalid {
		t.Errorf("of another size: %q", code)
	}
	if code := b.code(good.Encode()); code != "" {
		t.Errorf("what fits: %q", code)
	}
}

func TestPluginVersionsAreNumberedAndDeleted(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	for i, c := range []struct {
		got  *Result
		want string
	}{
		{b.push(1, "redact", "one"), "redact@1"},
		{b.push(1, "redact", "two"), "redact@2"},
		{b.push(1, "redact", "two"), "redact@2"}, // pushed again
		{b.push(1, "redact", "one"), "redact@3"}, // the bytes of an older version
		{b.push(2, "redact", "one"), "redact@1"},
		{b.push(1, "re", "one"), "re@1"},
		{b.push(1, "No", "one"), relay.CodeInvalid},
		{b.delete(1, "redact", 3), "redact@3"},
		{b.delete(1, "redact", 3), relay.CodeNotFound},
		{b.delete(1, "redac", 0), relay.CodeNotFound},
		{b.push(1, "redact", "two"), "redact@2"},
		{b.push(1, "redact", "one"), "redact@4"},
		{b.delete(1, "redact", 0), "redact@1 redact@2 redact@4"},
		{b.push(1, "redact", "one"), "redact@5"},
	} {
		if got := b.refs(c.got); got != c.want {
			t.Errorf("step %d: %q, want %q", i, got, c.want)
		}
	}
	collected := b.apply((&CollectGarbage{Plugins: []PluginRef{{1, "redact", 1}, {1, "redact", 5}, {1, "redact", 9}}}).Encode()).CollectedPlugins
	if len(collected) != 1 || collected[0].Ref() != "redact@1" {
		t.Errorf("collected: %+v", collected)
	}
	sum := sha256.Sum256([]byte("one"))
	// The module belongs to versions 3, 4 and 5, to another tenant's version, and to plugin re.
	if m, err := LoadModule(b.rows, sum[:]); err != nil || m.Referenced != 5 {
		t.Errorf("%+v, %v", m, err)
	}
}

// The engine of scripts is stored until the last script that needs it is gone.
func TestScriptsKeepTheirEngine(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	b.stage([]byte("engine"), 1)
	sum := sha256.Sum256([]byte("engine"))
	script := func(name, engine string) *Result {
		b.stage([]byte(name), 1)
		return b.apply((&PutPlugin{Plugin: &relay.Plugin{Tenant: 1, Name: name, SHA256: digest([]byte(name)), Engine: digest([]byte(engine))}}).Encode())
	}
	if got := b.refs(script("a", "engine")) + " " + b.refs(script("b", "engine")); got != "a@1 b@1" {
		t.Fatal(got)
	}
	if got := b.refs(script("c", "another engine")); got != relay.CodeUnavailable {
		t.Errorf("a script without its engine: %s", got)
	}
	for _, name := range []string{"a", "b"} {
		if m, err := LoadModule(b.rows, sum[:]); err != nil || m == nil {
			t.Errorf("the engine of %s is gone: %v", name, err)
		}
		b.delete(1, name, 0)
		b.apply((&CollectGarbage{Plugins: []PluginRef{{1, name, 1}}, Modules: [][]byte{sum[:]}, StagedBefore: 2}).Encode())
	}
	if m, err := LoadModule(b.rows, sum[:]); err != nil || m != nil {
		t.Errorf("the engine remains: %+v, %v", m, err)
	}
}

func TestPluginVersionsPerTenantAreLimited(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	for i := range relay.MaxTenantPlugins {
		b.push(1, fmt.Sprint("p", i), "x")
	}
	b.push(2, "p", "x")
	b.delete(1, "p0", 0)
	if got := b.refs(b.push(1, "more", "x")); got != relay.CodeConflict {
		t.Errorf("one more: %q", got)
	}
	b.apply((&CollectGarbage{Plugins: []PluginRef{{1, "p0", 1}}}).Encode())
	if got := b.refs(b.push(1, "more", "x")); got != "more@1" {
		t.Errorf("in its place: %q", got)
	}
	if got := b.refs(b.push(1, "p1", "x")); got != "p1@1" {
		t.Errorf("what is there already: %q", got)
	}
}

// A chain cannot name a version that does not exist either.
func TestPluginVersionsInUseCannotBeDeleted(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	b.push(1, "a", "1")
	b.push(1, "a", "2")
	b.push(2, "b", "1")
	for _, ref := range []string{"b", "a@3", "a@0", "a@01", "a@", "a@x", "", "a\x00"} {
		if r := b.chain(1, "w", ref); r.Err == nil || r.Err.Field != "plugins" {
			t.Errorf("a chain with %q: %+v", ref, r)
		}
	}
	if n, err := countRows(b.rows, []byte{tableWebhook}); n != 0 || err != nil {
		t.Errorf("%d webhooks with a chain that leads nowhere", n)
	}
	b.chain(1, "newest", "a")
	b.chain(1, "first", "a@1", "a@1")
	for version, user := range map[int]string{0: "first", 1: "first", 2: "newest"} {
		r := b.delete(1, "a", version)
		if r.Err == nil || r.Err.Code != relay.CodeConflict || !strings.Contains(r.Err.Message, "webhooks "+user+";") {
			t.Errorf("deleted version %d: %+v", version, r.Err)
		}
	}
	b.chain(1, "first")
	if got := b.refs(b.delete(1, "a", 1)); got != "a@1" {
		t.Errorf("free again: %q", got)
	}
	b.push(1, "a", "3")
	if got := b.refs(b.delete(1, "a", 2)); got != "a@2" {
		t.Errorf("not the newest any more: %q", got)
	}
	b.apply((&DeleteWebhook{Tenant: 1, ID: "newest"}).Encode())
	if got := b.refs(b.delete(1, "a", 0)); got != "a@3" {
		t.Errorf("of a webhook that is gone: %q", got)
	}
	for i := range 300 { // includes ordinals whose last byte is 255
		b.push(3, "a", fmt.Sprint(i))
	}
	for i := range 20 {
		b.chain(3, fmt.Sprint("w", i), "a@255", "a@256")
	}
	if r := b.delete(3, "a", 255); r.Err == nil || !strings.Contains(r.Err.Message, "w0, w1, w2, w3, w4, …;") {
		t.Errorf("used by many: %+v", r.Err)
	}
	if got := b.refs(b.delete(3, "a", 257)); got != "a@257" {
		t.Errorf("used by none: %q", got)
	}
}

func TestQuarantineEndsWhenTheVersionIsNoLongerUsed(t *testing.T) {
	for _, c := range []struct {
		what  string
		chain []string
		do    func(b *metaBench) *Result
		want  string // what is still in quarantine
	}{
		{"nothing", []string{"a"}, func(b *metaBench) *Result { return &Result{} }, "a@2"},
		{"a newer version", []string{"a"}, func(b *metaBench) *Result { return b.push(1, "a", "3") }, ""},
		{"a newer version of what is pinned", []string{"a@2"}, func(b *metaBench) *Result { return b.push(1, "a", "3") }, "a@2"},
		{"a newer version of what is pinned and not", []string{"a", "a@2"}, func(b *metaBench) *Result { return b.push(1, "a", "3") }, "a@2"},
		{"the same version", []string{"a"}, func(b *metaBench) *Result { return b.push(1, "a", "2") }, "a@2"},
		{"another store's", []string{"a"}, func(b *metaBench) *Result { return b.push(2, "a", "3") }, "a@2"},
		{"another plugin", []string{"a"}, func(b *metaBench) *Result { return b.push(1, "b", "3") }, "a@2"},
		{"an older version goes", []string{"a"}, func(b *metaBench) *Result { return b.delete(1, "a", 1) }, "a@2"},
		{"another chain", []string{"a"}, func(b *metaBench) *Result { return b.chain(1, "w", "a", "a@1") }, ""},
		{"the same chain", []string{"a"}, func(b *metaBench) *Result { return b.chain(1, "w", "a") }, "a@2"},
		{"release", []string{"a"}, func(b *metaBench) *Result { return b.apply((&LiftQuarantine{1, "w", "a"}).Encode()) }, ""},
		{"another store's release", []string{"a"}, func(b *metaBench) *Result { return b.apply((&LiftQuarantine{2, "w", "a"}).Encode()) }, "a@2"},
		{"release of another", []string{"a"}, func(b *metaBench) *Result { return b.apply((&LiftQuarantine{1, "w", "b"}).Encode()) }, "a@2"},
		{"once more", []string{"a"}, func(b *metaBench) *Result { return b.quarantine("w", "a", 2) }, "a@2"},
		{"the webhook goes", []string{"a"}, func(b *metaBench) *Result { return b.apply((&DeleteWebhook{Tenant: 1, ID: "w"}).Encode()) }, ""},
	} {
		b := &metaBench{t, statetest.NewMemory(nil), 0}
		b.push(1, "a", "1")
		b.push(1, "a", "2")
		b.push(2, "a", "1")
		b.chain(1, "w", c.chain...)
		b.chain(1, "other", "a")
		if r := b.quarantine("w", "a", 2); r.Err != nil || !r.Webhook.DeliveriesPaused() || !r.Webhook.AcceptsEvents() && r.Webhook.Active {
			t.Fatalf("%s: quarantine: %+v", c.what, r.Err)
		}
		r := c.do(b)
		w, err := FindWebhook(b.rows, 1, "w")
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if w != nil {
			for _, q := range w.Quarantined {
				got += fmt.Sprintf("%s@%d", q.Name, q.Version)
			}
		}
		if got != c.want {
			t.Errorf("after %s, %q is in quarantine, want %q", c.what, got, c.want)
		}
		if told := len(r.Released) == 1 && r.Released[0].ID == "w" && r.Released[0].Version == b.index; w != nil && got == "" && r.Webhook == nil && !told {
			t.Errorf("%s: nobody is told of the end: %+v", c.what, r.Released)
		}
		rows, err := countRows(b.rows, append(keyName(tableUse, 1, "a"), useQuarantined))
		if err != nil || (rows != 0) != (got != "") {
			t.Errorf("%s: %d rows of quarantines, %v", c.what, rows, err)
		}
	}
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	b.push(1, "a", "1")
	b.push(1, "a", "2")
	b.chain(1, "w", "a")
	if r := b.quarantine("w", "a", 1); r.Err == nil || r.Err.Code != relay.CodeConflict {
		t.Errorf("a version that is not used: %+v", r)
	}
	if r := b.quarantine("v", "a", 2); r.Err == nil || r.Err.Code != relay.CodeNotFound {
		t.Errorf("no webhook: %+v", r)
	}
}

func (b *metaBench) quarantine(id, name string, version int) *Result {
	b.Helper()
	return b.apply((&PutQuarantine{1, id, relay.Quarantine{Name: name, Version: version, Reason: "broke"}}).Encode())
}

func TestUploadingAModuleAgainGivesItTheClockOfTheAttempt(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	b.push(1, "a", "module")

	plugin := &relay.Plugin{Tenant: 1, Name: "a", SHA256: digest([]byte("module")), AttemptClock: true}
	again := &PutPlugin{Plugin: plugin}
	for range 2 {
		if got := b.refs(b.apply(again.Encode())); got != "a@2" {
			t.Errorf("the version is %s", got)
		}
	}
}
