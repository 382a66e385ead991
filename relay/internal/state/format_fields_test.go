package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// guarded has the kinds of fields that a stored struct may get in later formats.
type guarded struct {
	Name    string              `json:"name"`
	Region  string              `json:"region,omitempty" since:"6"`
	Agent   string              `json:"agent,omitempty" since:"7,gateway"`
	Mode    string              `json:"mode,omitempty" values:"fast,safe,lazy:6"`
	Modes   []string            `json:"modes,omitempty" values:"fast,lazy:6"`
	Inner   *guarded2           `json:"inner,omitempty"`
	Many    []guarded2          `json:"many,omitempty"`
	ByName  map[string]guarded2 `json:"by_name,omitempty"`
	Ignored int                 `json:"-" since:"-"`
}

type guarded2 struct {
	Size   int `json:"size,omitempty" since:"6"`
	Source int `json:"source,omitempty" since:"6,gateway"`
}

func (g *guarded) Encode() []byte {
	b, _ := json.Marshal(g)
	return b
}

func TestNewFieldsWaitForAllNodes(t *testing.T) {
	for name, c := range map[string]struct {
		command guarded
		nodes   int // the format that all nodes know
		needs   Needs
		want    string
	}{
		"nothing new":                       {guarded{Name: "a", Mode: "fast"}, 1, Needs{1, "", 1}, `{"name":"a","mode":"fast"}`},
		"a new field":                       {guarded{Region: "eu"}, 5, Needs{6, "region", 6}, `{"name":"","region":"eu"}`},
		"a new value":                       {guarded{Mode: "lazy"}, 5, Needs{6, "mode", 6}, `{"name":"","mode":"lazy"}`},
		"a new value in a list":             {guarded{Modes: []string{"fast", "lazy"}}, 5, Needs{6, "modes", 6}, `{"name":"","modes":["fast","lazy"]}`},
		"a new field inside":                {guarded{Inner: &guarded2{Size: 3}}, 5, Needs{6, "size", 6}, `{"name":"","inner":{"size":3}}`},
		"the gateway's field":               {guarded{Agent: "cli"}, 6, Needs{1, "", 1}, `{"name":""}`},
		"the gateway's field, known to all": {guarded{Agent: "cli"}, 7, Needs{1, "", 7}, `{"name":"","agent":"cli"}`},
		"the gateway's field inside": {guarded{Many: []guarded2{{Source: 3}}, ByName: map[string]guarded2{"a": {Source: 3}}}, 5, Needs{1, "", 1},
			`{"name":"","many":[{}],"by_name":{"a":{}}}`},
		"both": {guarded{Region: "eu", Agent: "cli"}, 5, Needs{6, "region", 6}, `{"name":"","region":"eu"}`},
	} {
		t.Run(name, func(t *testing.T) {
			body := c.command.Encode()
			p := &nullState{needs: Needs{Format: FirstFormat}, format: c.nodes}
			if err := decodeJSON(p, body, new(guarded)); err != nil {
				t.Fatal(err)
			}
			if fit := cmp.Or(string(p.command), string(body)); fit != c.want || p.needs != c.needs {
				t.Errorf("as JSON it becomes %s and needs %+v", fit, p.needs)
			}
			k := &commandCheck{needs: Needs{Format: FirstFormat}, format: c.nodes}
			if err := k.check(&c.command); err != nil {
				t.Fatal(err)
			}
			if fit := cmp.Or(string(k.command), string(body)); fit != c.want || k.needs != c.needs {
				t.Errorf("in a partition it becomes %s and needs %+v", fit, k.needs)
			}
		})
	}
	for _, body := range []string{`{"name":"a","of_a_later_release":1}`, `{"mode":"unlisted"}`, `{"modes":["fast","unlisted"]}`, `{} {}`} {
		if err := decodeJSON(&nullState{format: 9}, []byte(body), new(guarded)); err == nil {
			t.Errorf("%s passes", body)
		}
	}
}

// Events with a trace lose it while some node does not know traces. Events without one cost nothing for that.
func TestOlderNodesGetNoTraces(t *testing.T) {
	c := &Accept{Events: []NewEvent{{Event: sampleEvent()}, {Event: sampleEvent()}}}
	plain := c.Encode()
	if n := testing.AllocsPerRun(100, func() {
		Fit(c, func() int { panic("nothing depends on the format") })
		if EventNeeds(c.Events).Format != FirstFormat {
			t.Error("the events need a later format")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
	c.Events[1].Event.Trace = &relay.TraceContext{Flags: relay.TraceSampled}
	if Fit(c, func() int { return Format5 }); c.Events[1].Event.Trace == nil || EventNeeds(c.Events).Format != FirstFormat {
		t.Error("the trace is lost, or the event is refused")
	}
	if Fit(c, func() int { return FormatDeleteReplayed }); !bytes.Equal(c.Encode(), plain) {
		t.Error("an older node gets the trace")
	}
	c.Events[0].Event.Customer = "blue"
	if needs := EventNeeds(c.Events); needs.Format != Format7 || needs.Field != "customer" {
		t.Errorf("an event of a customer needs %+v", needs)
	}
}

// An older node would stop at commands in the log, or drop fields from rows.
func TestOlderNodeCannotJoin(t *testing.T) {
	rows := newMemory()
	refusal := func(_ *MetaResult, err error) *relay.Error {
		t.Helper()
		if refused, ok := err.(*relay.Error); ok {
			return refused
		}
		if err != nil {
			t.Fatal(err)
		}
		return nil
	}
	join := func(id string, format int) *relay.Error {
		t.Helper()
		return refusal(putNode(rows, &relay.Node{ID: id, CommandFormat: format}))
	}
	if err := join("old", FormatDeleteReplayed); err != nil {
		t.Errorf("nothing newer is used: %v", err)
	}
	if err := refusal(raiseFormat(rows, &RaiseFormat{Format: Format5})); err == nil || !strings.Contains(err.Message, "node old ") {
		t.Errorf("a format is used that a member does not know: %v", err)
	}
	if err := join("old", Format5); err != nil {
		t.Errorf("it was upgraded: %v", err)
	}
	if err := refusal(raiseFormat(rows, &RaiseFormat{Format: Format5})); err != nil {
		t.Error(err)
	}
	if err := join("new", FormatDeleteReplayed); err == nil || err.Code != relay.CodeConflict {
		t.Errorf("an older node joins: %v", err)
	}
	if err := join("new", Format5); err != nil {
		t.Error(err)
	}
}

func TestAuditedCommandIsUnchangedIfNothingIsLeftOut(t *testing.T) {
	command := earlier(t)["put store"]
	got, needs, err := CheckMeta(command, 1)
	if err != nil || needs.Format != 1 || !bytes.Equal(got, command) {
		t.Errorf("%x, %+v, %v", got, needs, err)
	}
	audit, inner := splitAudited(command)
	if len(audit) == 0 || !bytes.Equal(joinAudited(audit, inner), command) {
		t.Errorf("%q and %q", audit, inner)
	}
}

// stored returns the structs of all commands and rows.
func stored() (all []reflect.Type) {
	for _, v := range []any{
		Checkpoint{}, Comparison{}, EraseEvents{}, ConfirmPurge{}, Positions{},
		Accept{}, RecordOutcomes{}, Replay{}, Expire{}, Evict{}, PurgeWebhook{}, Erase{}, Resend{}, EvictFailures{}, AdvanceJob{}, ClosePartition{}, DeleteReplayed{},
		PutWebhook{}, DeleteWebhook{}, PutEventType{}, DeleteEventType{}, PutTenant{}, PutKey{}, DeleteKey{}, TouchKeys{}, ClaimIdempotencyKey{}, IdempotencyRecord{}, relay.Audit{}, UploadModuleChunk{}, PutPlugin{},
		DeletePlugin{}, PutQuarantine{}, LiftQuarantine{}, CollectGarbage{}, PutJob{}, CancelJob{}, CompleteJobPartition{}, PutNode{}, DeleteNode{}, PutPlacement{}, ResetToSingleNode{}, PauseDeliveries{}, RaiseFormat{}, PutSettings{}, DeleteTenant{}, relay.Pauses{},
		PartitionStatus{}, idRow{}, DeliveryRow{}, BacklogEntry{}, relay.Attempt{}, relay.AttemptDetails{}, relay.Failure{}, JobProgressRow{}, jobResultsRow{}, hourRow{}, FailureStreak{}, Recovery{}, feedRow{}, ClosedRow{}, relay.Chain{}, Module{},
		PutOutageReport{}, OutageReport{}, EndWait{}, StartTotals{}, NoteDeletedFailures{}, ResealChain{}, ConfirmBackup{}, relay.DeletedFailures{},
		DrainNode{}, PutRetention{},
		PutSecretKeys{}, SecretKeys{},
	} {
		all = append(all, reflect.TypeOf(v))
	}
	return all
}

// fieldsOf adds the fields of a type and of the structs inside it to all, under names such as "type.field".
func fieldsOf(t reflect.Type, all map[string]reflect.StructField) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Array || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return
	}
	for i := range t.NumField() {
		f := t.Field(i)
		name := t.String() + "." + f.Name
		if _, seen := all[name]; !seen && f.Tag.Get("since") != "-" {
			all[name] = f
			fieldsOf(f.Type, all)
		}
	}
}

// testdata/fields.txt has a line for each stored struct: the format that introduced it, and the fields that it began
// with. A line changes only if Go names change; JSON keys never change. Fields that were added later name their format
// in a tag.
func TestFieldsNameTheirFormat(t *testing.T) {
	all := map[string]reflect.StructField{}
	for _, s := range stored() {
		fieldsOf(s, all)
	}
	text, err := os.ReadFile("testdata/fields.txt")
	if err != nil {
		t.Fatal(err)
	}
	first, structs := map[string]bool{}, map[string]bool{}
	for line := range strings.Lines(string(text)) {
		head, fields, _ := strings.Cut(line, ":")
		name, format, _ := strings.Cut(head, " ")
		if n, err := strconv.Atoi(format); err != nil || n > Format || structs[name] {
			t.Errorf("%q: a struct has one line, with the format that introduced it", line)
		}
		structs[name] = true
		for _, field := range strings.Fields(fields) {
			first[name+"."+field] = true
			if _, ok := all[name+"."+field]; !ok {
				t.Errorf("%s.%s is gone: what is on disks has it", name, field)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		f := all[name]
		since, _ := sinceOf(f)
		of := name[:strings.LastIndexByte(name, '.')]
		switch {
		case first[name]:
		case !structs[of]:
			t.Errorf("%s is in a new struct: add a line for %s with format %d to testdata/fields.txt", name, of, Format)
		case since <= FormatDeleteReplayed || since > Format:
			t.Errorf("%s is a new field of what is stored: older nodes would drop it. Tag it `since:\"%d\"`, or `since:\"%[2]d,gateway\"` if the gateway fills it in by itself; format.go says more", name, Format)
		case f.Tag.Get("json") != "" && !strings.Contains(f.Tag.Get("json"), ",omit"):
			t.Errorf("%s is in every command, also where it is not set: add omitempty", name)
		}
	}
}

// Kinds that are newer than format 4 must be in introducedIn, and all kinds must have a sample in formats().
func TestKindsNameTheirFormat(t *testing.T) {
	sampled := map[byte]bool{}
	for name, b := range formats(t) {
		if strings.HasPrefix(name, "command ") {
			_, command := splitAudited(b)
			sampled[b[1]], sampled[command[1]] = true, true
		}
	}
	for kind := range byte(255) {
		_, meta := (MetaFSM{}).Apply(&nullState{}, 0, []byte{commandVersion, kind})
		partition := (&applier{checked: &commandCheck{}}).run(0, []byte{commandVersion, kind})
		if unknown(meta) && unknown(partition) {
			continue
		}
		if !sampled[kind] {
			t.Errorf("no sample of command kind %d in formats()", kind)
		}
		if since := introducedIn[kind]; kind > kindDeleteReplayed && kind < kindPutWebhook || kind > kindPutPlacementWithSets {
			if since <= FormatDeleteReplayed || since > Format {
				t.Errorf("command kind %d is in introducedIn with format %d", kind, since)
			}
		}
	}
}

func unknown(err error) bool {
	return err != nil && strings.Contains(fmt.Sprint(err), "is unknown to this program")
}

// An older node would refuse the requests of a support key.
func TestSupportKeysWaitForFormat8(t *testing.T) {
	b, err := (&PutKey{Key: relay.Key{Role: relay.RoleSupport}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if format, err := needs(CheckMeta, b); format != Format8 || err != nil {
		t.Errorf("the key needs format %d: %v", format, err)
	}
}

// Every value that the gateway accepts must pass the check.
func TestAcceptedValuesAreListed(t *testing.T) {
	for _, role := range relay.Roles {
		b, err := (&PutKey{Key: relay.Key{Role: role}}).Encode()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := needs(CheckMeta, b); err != nil {
			t.Errorf("add it to the values tag of Key.Role, with its format: %v", err)
		}
	}
	for state := relay.Replaying + 1; state < stateNodeFault; state++ {
		o := sampleOutcome()
		o.State = state
		d := codec.NewReader((&RecordOutcomes{Outcomes: []*relay.Outcome{o}}).Encode()[2:])
		if readRecordOutcomes(&d); d.End() == nil {
			t.Errorf("a finished delivery may have state %d", state)
		}
	}
	if relay.Replaying != 7 {
		t.Error("a new state of deliveries needs a command of its own, or a field that names its format: older nodes stop at it")
	}
}
