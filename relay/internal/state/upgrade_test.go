package state_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// earlier returns the commands as earlier releases wrote them.
func earlier(t *testing.T) map[string][]byte {
	commands := map[string][]byte{}
	for _, machine := range []string{"metastate", "partitionstate"} {
		for name, sample := range statetest.ReadFormats(t, machine+"/testdata/formats.txt") {
			if kind, ok := strings.CutPrefix(name, "command "); ok {
				commands[kind] = sample
			}
		}
	}
	return commands
}

func needs(check statetest.Checker, command []byte) (int, error) {
	_, needs, err := check(command, state.Format)
	return needs.Format, err
}

// The test then continues with commands that only this release knows.
func TestLogOfAnEarlierReleaseIsApplied(t *testing.T) {
	meta, partition, p := statetest.NewMemory(nil), statetest.NewMemory(partitionstate.MergeCounters), &partitionstate.FSM{}
	all := earlier(t)
	later := map[string][]byte{}
	for _, name := range []string{"only node", "close", "put epochs", "let go", "pause deliveries", "resume deliveries", "raise format", "correct time", "put settings", "delete store", "put alert", "end wait", "start totals", "note deleted failures", "reseal chain", "confirm backup", "checkpoint", "comparison", "drain node", "put retention", "put secret keys",
		"erase events", "confirm purge", "positions", "claim refresh", "finish refresh", "select chain",
		"put inbound", "delete inbound", "end session", "dismiss", "try now", "note refused events",
		"claim access token", "finish access token", "note silences", "adopt errors", "skip filter",
		"accept kept", "release kept", "supersede", "accept micros",
		"accept untimed", "await resend", "newest state", "shed", "expire remains", "job step", "withdraw",
		"response", "accept prepared", "end delay"} {
		later[name] = all[name]
		delete(all, name)
	}
	only := later["only node"]
	applied := 0
	for i, name := range slices.Sorted(maps.Keys(all)) {
		c := all[name]
		if _, err := p.Apply(partition, 2, c); err == nil {
			if format, err := needs(partitionstate.Check, c); err != nil || format != 1 {
				t.Errorf("%s: format %d, %v", name, format, err)
			}
			applied++
			continue
		}
		if _, err := (metastate.FSM{}).Apply(meta, uint64(i+1), c); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if format, err := needs(metastate.Check, c); err != nil || format != 1 {
			t.Errorf("%s: format %d, %v", name, format, err)
		}
		applied++
	}
	if s, err := partitionstate.LoadStatus(partition); err != nil || s.Sequence == 0 || applied < 39 {
		t.Errorf("%d commands, %+v, %v", applied, s, err)
	}
	if format, err := needs(metastate.Check, only); err != nil || format != 2 {
		t.Errorf("only node: format %d, %v", format, err)
	}
	if audited, err := metastate.EncodeAudited(&relay.Audit{At: 7}, only); err != nil {
		t.Fatal(err)
	} else if format, err := needs(metastate.Check, audited); err != nil || format != 2 {
		t.Errorf("audited: format %d, %v", format, err)
	}
	if _, err := (metastate.FSM{}).Apply(meta, 1000, only); err != nil {
		t.Error(err)
	}
	for name, check := range map[string]statetest.Checker{"close": partitionstate.Check, "put epochs": metastate.Check} {
		if format, err := needs(check, later[name]); err != nil || format != state.FormatPartitionSets {
			t.Errorf("%s: format %d, %v", name, format, err)
		}
	}
	if format, err := needs(partitionstate.Check, later["let go"]); err != nil || format != 4 {
		t.Errorf("let go: format %d, %v", format, err)
	}
	left, err := metastate.LoadPlacement(meta)
	if err != nil || left.Version != 1000 || !slices.Equal(left.Partitions[0].Replicas, []string{"n-2"}) {
		t.Errorf("%+v, %v", left, err)
	}
	if err := metastate.Nodes(meta, func(n *relay.Node) { t.Errorf("%s is left", n.ID) }); err != nil {
		t.Error(err)
	}
}

// A command that one replica cannot read would stop all of them.
func TestCommandsThatAReplicaCannotReadAreRefused(t *testing.T) {
	const kindAccept, kindPutWebhook, kindAudited, kindPutNode = 1, 64, 74, 84

	accept := earlier(t)["accept"]
	for name, c := range map[string][]byte{
		"nothing": nil, "an unknown version": {9, kindAccept}, "an unknown kind": {1, 250}, "no body": {1, kindPutWebhook}, "a null": append([]byte{1, kindPutNode}, `{"node":null}`...),
		"half a command": accept[:len(accept)-3], "more than a command": append(slices.Clip(accept), 0), "audit of an unknown kind": {1, kindAudited, 2, '{', '}', 1, 250}, "audit of audit": {1, kindAudited, 2, '{', '}', 1, kindAudited, 2, '{', '}'},
	} {
		if _, err := needs(metastate.Check, c); err == nil {
			t.Errorf("%s passes for the meta group", name)
		}
		if _, err := needs(partitionstate.Check, c); err == nil {
			t.Errorf("%s passes for a partition", name)
		}
	}
}
