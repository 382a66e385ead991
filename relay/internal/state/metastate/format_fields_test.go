package metastate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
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
		needs   state.Needs
		want    string
	}{
		"nothing new":                       {guarded{Name: "a", Mode: "fast"}, 1, state.Needs{Format: 1}, `{"name":"a","mode":"fast"}`},
		"a new field":                       {guarded{Region: "eu"}, 5, state.Needs{Format: 6, Field: "region"}, `{"name":"","region":"eu"}`},
		"a new value":                       {guarded{Mode: "lazy"}, 5, state.Needs{Format: 6, Field: "mode", Value: "lazy"}, `{"name":"","mode":"lazy"}`},
		"a new value in a list":             {guarded{Modes: []string{"fast", "lazy"}}, 5, state.Needs{Format: 6, Field: "modes", Value: "lazy"}, `{"name":"","modes":["fast","lazy"]}`},
		"a new field inside":                {guarded{Inner: &guarded2{Size: 3}}, 5, state.Needs{Format: 6, Field: "size"}, `{"name":"","inner":{"size":3}}`},
		"the gateway's field":               {guarded{Agent: "cli"}, 6, state.Needs{Format: 1}, `{"name":""}`},
		"the gateway's field, known to all": {guarded{Agent: "cli"}, 7, state.Needs{Format: 1}, `{"name":"","agent":"cli"}`},
		"the gateway's field inside": {guarded{Many: []guarded2{{Source: 3}}, ByName: map[string]guarded2{"a": {Source: 3}}}, 5, state.Needs{Format: 1},
			`{"name":"","many":[{}],"by_name":{"a":{}}}`},
		"both": {guarded{Region: "eu", Agent: "cli"}, 5, state.Needs{Format: 6, Field: "region"}, `{"name":"","region":"eu"}`},
	} {
		t.Run(name, func(t *testing.T) {
			body := c.command.Encode()
			p := &nullState{needs: state.Needs{Format: state.FirstFormat}, format: c.nodes}
			if err := decodeJSON(p, body, new(guarded)); err != nil {
				t.Fatal(err)
			}
			if fit := cmp.Or(string(p.command), string(body)); fit != c.want || p.needs != c.needs {
				t.Errorf("as JSON it becomes %s and needs %+v", fit, p.needs)
			}
		})
	}
	for _, body := range []string{`{"name":"a","of_a_later_release":1}`, `{"mode":"unlisted"}`, `{"modes":["fast","unlisted"]}`, `{} {}`} {
		if err := decodeJSON(&nullState{format: 9}, []byte(body), new(guarded)); err == nil {
			t.Errorf("%s passes", body)
		}
	}
}

// An older node would stop at commands in the log, or drop fields from rows.
func TestOlderNodeCannotJoin(t *testing.T) {
	rows := statetest.NewMemory(nil)
	refusal := func(_ *Result, err error) *relay.Error {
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
		return refusal(putNode(rows, &PutNode{&relay.Node{ID: id, CommandFormat: format}}))
	}
	if err := join("old", state.FormatDeleteReplayed); err != nil {
		t.Errorf("nothing newer is used: %v", err)
	}
	if err := refusal(raiseFormat(rows, 1, &RaiseFormat{Format: state.Format5})); err == nil || !strings.Contains(err.Message, "node old ") {
		t.Errorf("a format is used that a member does not know: %v", err)
	}
	if err := join("old", state.Format5); err != nil {
		t.Errorf("it was upgraded: %v", err)
	}
	if err := refusal(raiseFormat(rows, 1, &RaiseFormat{Format: state.Format5})); err != nil {
		t.Error(err)
	}
	if err := join("new", state.FormatDeleteReplayed); err == nil || err.Code != relay.CodeConflict {
		t.Errorf("an older node joins: %v", err)
	}
	if err := join("new", state.Format5); err != nil {
		t.Error(err)
	}
}

func TestAuditedCommandIsUnchangedIfNothingIsLeftOut(t *testing.T) {
	command := formats(t)["command put store"]
	got, needs, err := Check(command, 1)
	if err != nil || needs.Format != 1 || !bytes.Equal(got, command) {
		t.Errorf("%x, %+v, %v", got, needs, err)
	}
	audit, inner := splitAudited(command)
	if len(audit) == 0 || !bytes.Equal(joinAudited(audit, inner), command) {
		t.Errorf("%q and %q", audit, inner)
	}
}

// An older node would refuse the requests of a support key.
func TestSupportKeysWaitForFormat8(t *testing.T) {
	b, err := (&PutKey{Key: relay.Key{Role: relay.RoleSupport}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, needs, err := Check(b, state.Format); needs.Format != state.Format8 || err != nil {
		t.Errorf("the key needs format %d: %v", needs.Format, err)
	}
}

// An older node would let a send key read events, as it lets every role that it doesn't know.
func TestSendKeysWaitForFormat9(t *testing.T) {
	b, err := (&PutKey{Key: relay.Key{Role: relay.RoleSend}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, needs, err := Check(b, state.Format); needs.Format != state.Format9 || err != nil {
		t.Errorf("the key needs format %d: %v", needs.Format, err)
	}
}

// An older node would send the events at once.
func TestDelayWaitsForFormat12(t *testing.T) {
	b, err := (&PutWebhook{Webhook: &relay.Webhook{DelayMS: 1}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, needs, err := Check(b, state.Format11); needs.Format != state.Format12 || err != nil {
		t.Errorf("the webhook needs %+v: %v", needs, err)
	}
}

// An older node would drop the expression when it changes the webhook.
func TestFairByWaitsForFormat12(t *testing.T) {
	b, err := (&PutWebhook{Webhook: &relay.Webhook{FairBy: "customer"}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, needs, err := Check(b, state.Format11); needs.Format != state.Format12 || err != nil {
		t.Errorf("the webhook needs %+v: %v", needs, err)
	}
}

// Every value that the gateway accepts must pass the check.
func TestAcceptedValuesAreListed(t *testing.T) {
	for _, role := range relay.Roles {
		b, err := (&PutKey{Key: relay.Key{Role: role}}).Encode()
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := Check(b, state.Format); err != nil {
			t.Errorf("add it to the values tag of Key.Role, with its format: %v", err)
		}
	}
}

// stored returns the structs of all commands and rows.
func stored() []any {
	return []any{
		state.Checkpoint{}, Comparison{}, PutWebhook{}, DeleteWebhook{}, PutEventType{}, DeleteEventType{},
		PutTenant{}, PutKey{}, DeleteKey{}, TouchKeys{}, ClaimIdempotencyKey{}, IdempotencyRecord{}, relay.Audit{},
		UploadModuleChunk{}, PutPlugin{}, DeletePlugin{}, PutQuarantine{}, LiftQuarantine{}, CollectGarbage{},
		PutJob{}, CancelJob{}, CompleteJobPartition{}, PutNode{}, DeleteNode{}, PutPlacement{}, ResetToSingleNode{},
		PauseDeliveries{}, RaiseFormat{}, PutSettings{}, DeleteTenant{}, relay.Pauses{}, relay.Chain{}, Module{},
		NoteRefusedEvents{}, concern.RefusedEvents{},
		PutOutageReport{}, OutageReport{}, NoteDeletedFailures{}, ResealChain{}, ConfirmBackup{},
		relay.DeletedFailures{}, DrainNode{}, PutRetention{}, PutSecretKeys{}, SecretKeys{},
		ClaimRefresh{}, FinishRefresh{}, loginRow{}, PutInbound{}, DeleteInbound{}, EndSession{},
		ClaimAccessToken{}, FinishAccessToken{}, AccessToken{}, NoteSilences{}, ExpireRemains{},
	}
}

func TestFieldsNameTheirFormat(t *testing.T) { statetest.CheckFields(t, stored()) }

func TestKindsNameTheirFormat(t *testing.T) {
	samples := formats(t)
	_, samples["command inside an audited one"] = splitAudited(samples["command put store"])
	statetest.CheckKinds(t, Check, samples, kindPutPlacementWithSets, introducedIn())
}

func TestOfferedFormatsGetNoAdditions(t *testing.T) {
	statetest.CheckOffered(t, stored(), introducedIn())
}

// introducedIn returns the format of each kind of command that did not come with the first format.
func introducedIn() map[byte]int {
	formats := map[byte]int{}
	for kind, c := range commands {
		if c.since > state.FirstFormat {
			formats[byte(kind)] = c.since
		}
	}
	return formats
}
