package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// During a rolling upgrade, old nodes apply the commands that new nodes make. An old node stops at a kind of command
// that it does not know. It permanently drops a JSON field that it does not know. So everything that is added to a
// command or to a stored struct names the format that introduced it. A program proposes it only when every node of the
// cluster knows that format.
//
//   - A field: tag it `since:"5"` and omitempty. A command in which a user has set it is refused until all nodes
//     know format 5. If the gateway fills in the field by itself, tag it `since:"5,gateway"`: the field is then left
//     out of the command until all nodes know the format. A field that is in no command and no row is `since:"-"`.
//     This holds for binary commands too; there, a zero field must encode to the same bytes as before.
//   - A value of a field, such as a role: add it to the field's values tag with its format, as in
//     `values:"admin,read,audit:5"`. Values without a format came with the first one.
//   - A kind of command: add it at the end of its list in command.go, and to introducedIn below. The tests want a
//     sample of it in formats() of format_test.go, and its struct in stored() of format_fields_test.go and in
//     testdata/fields.txt; the fields that a new struct begins with need no tag. The gateway proposes the command when
//     metadata.Group.Format() is at least its format. Before, metadata.Group.CheckCommand refuses it.
//
// Format rises by one in the first release that adds anything. Once a format has been used, no older node can join the
// cluster: see RaiseFormat.

// Format is the newest command format that this program can apply. Every node reports its own
// (relay.Node.CommandFormat).
const Format = Format9

const (
	// FirstFormat is the format of releases that did not report one.
	FirstFormat = 1
	// FormatPartitionSets introduced partition sets, and FormatDeleteReplayed the command DeleteReplayed.
	FormatPartitionSets  = 3
	FormatDeleteReplayed = 4
	// Format5 introduced the check of fields and values, and the pause of all deliveries.
	Format5 = 5
	// Format6 introduced plugins in JavaScript, which refer to their engine, and the webhook of a plugin's trial.
	Format6 = 6
	// Format7 introduced customers and settings of tenants, automatic replays, summaries of failures, attempts that
	// share a row, and more settings of webhooks, such as auth and signature.
	Format7 = 7
	// Format8 introduced the number of replicas, repairs of partitions, the record of deleted failures, EndWait, totals,
	// the encryption of URLs and plugin configs, later imports of plugins, a webhook's method and rules, and
	// ConfirmBackup.
	Format8 = 8
	// Format9 introduced drained nodes, the retention of each node, the ids of the secret keys, the comparison of
	// replicas, references, and the positions of webhooks.
	Format9 = 9
)

// introducedIn has the format of each kind of command that did not come with the first format.
var introducedIn = map[byte]int{
	kindResetToSingleNode:    2,
	kindClosePartition:       FormatPartitionSets,
	kindPutPlacementWithSets: FormatPartitionSets,
	kindDeleteReplayed:       FormatDeleteReplayed,
	kindPauseDeliveries:      Format5,
	kindRaiseFormat:          Format5,
	kindCorrectTime:          Format5,
	kindPutSettings:          Format7,
	kindDeleteTenant:         Format7,
	kindPutOutageReport:      Format7,
	kindStartTotals:          Format8,
	kindEndWait:              Format8,
	kindNoteDeletedFailures:  Format8,
	kindResealChain:          Format8,
	kindConfirmBackup:        Format8,
	kindDrainNode:            Format9,
	kindPutRetention:         Format9,
	kindPutSecretKeys:        Format9,
	kindCheckpoint:           Format9,
	kindEraseEvents:          Format9,
	kindConfirmPurge:         Format9,
	kindPositions:            Format9,
	kindComparison:           Format9,
}

// ClusterFormat returns the newest format that every member can apply. A member counts as having the first format if it
// has no row, or if its row does not name a format.
func ClusterFormat(nodes []*relay.Node, members []string) int {
	reported := make(map[string]int, len(nodes))
	lowest := Format
	for _, n := range nodes {
		reported[n.ID] = n.CommandFormat
		lowest = min(lowest, max(n.CommandFormat, FirstFormat))
	}
	for _, id := range members {
		lowest = min(lowest, max(reported[id], FirstFormat))
	}
	if len(nodes)+len(members) == 0 {
		return FirstFormat
	}
	return lowest
}

// Needs describes what a command requires of every node that applies it.
type Needs struct {
	Format int
	Field  string // the field that requires Format, if a user set it; for error messages
	// Newest is the newest format of anything in the command, including fields that are left out for older nodes.
	Newest int
}

// add raises Format to at least format.
func (n *Needs) add(format int, field string) {
	if format > n.Format {
		n.Format, n.Field = format, field
	}
	n.Newest = max(n.Newest, format)
}

// CheckMeta returns a command of the metadata group as nodes of a format can apply it: without newer fields that the
// gateway fills in by itself. It also returns what the rest requires. An error means that this program cannot apply the
// command: every replica would stop at it, or drop part of it.
func CheckMeta(data []byte, format int) ([]byte, Needs, error) {
	p := &nullState{needs: Needs{Format: FirstFormat}, format: format}
	if _, err := (MetaFSM{}).Apply(p, 0, data); err != nil && !errors.Is(err, errDecoded) {
		return nil, Needs{}, err
	}
	audit, command := splitAudited(data)
	for _, kind := range [][]byte{data, command} {
		if len(kind) > 1 && kind[1] != kindRaiseFormat {
			p.needs.add(introducedIn[kind[1]], "")
		}
	}
	if p.command != nil {
		command = append(commandHeader(command[1], len(p.command)), p.command...)
	}
	if p.audit != nil {
		audit = p.audit
	}
	switch {
	case p.command == nil && p.audit == nil:
		return data, p.needs, nil
	case audit == nil:
		return command, p.needs, nil
	}
	return joinAudited(audit, command), p.needs, nil
}

// CheckPartition is CheckMeta for a command of a partition.
func CheckPartition(data []byte, format int) ([]byte, Needs, error) {
	a := &applier{checked: &commandCheck{needs: Needs{Format: FirstFormat}, format: format}}
	if err := a.run(0, data); err != nil {
		return nil, Needs{}, err
	}
	a.checked.needs.add(introducedIn[data[1]], "")
	if a.checked.command != nil {
		data = a.checked.command
	}
	return data, a.checked.needs, nil
}

// commandCheck checks a partition's command instead of applying it.
type commandCheck struct {
	format  int
	needs   Needs
	command []byte // without the fields that nodes of the format do not know; nil: it has no such fields
}

func (c *commandCheck) check(command any) error {
	removed, err := fit(command, c.format, &c.needs)
	if err == nil && removed {
		c.command = command.(interface{ Encode() []byte }).Encode()
	}
	return err
}

// nullState is an empty stand-in for the state, used to check commands of the metadata group. If a command gets as far
// as reading from it, the command was understood.
type nullState struct {
	format         int
	needs          Needs
	command, audit []byte // JSON, without the fields that nodes of the format do not know; nil: it has no such fields
}

// read decodes JSON strictly, because a field that this program does not know would be lost.
func (n *nullState) read(body []byte, c any) error {
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if err := d.Decode(c); err != nil {
		return err
	}
	if d.More() {
		return codec.ErrMalformed
	}
	removed, err := fit(c, n.format, &n.needs)
	if err != nil || !removed {
		return err
	}
	b, err := json.Marshal(c)
	if _, ok := c.(*relay.Audit); ok {
		n.audit = b
	} else {
		n.command = b
	}
	return err
}

// decodeJSON decodes a command or a part of one.
func decodeJSON(w Batch, body []byte, c any) error {
	err := error(nil)
	if p, ok := w.(*nullState); ok {
		err = p.read(body, c)
	} else {
		err = json.Unmarshal(body, c)
	}
	if err != nil {
		return fmt.Errorf("decode %T: %w", c, err)
	}
	return nil
}

var errDecoded = errors.New("the command reads the state")

func (*nullState) Get([]byte) ([]byte, bool, error) { return nil, false, errDecoded }

func (*nullState) Scan([]byte, []byte, bool, func(key, value []byte) bool) error { return errDecoded }

func (*nullState) Set([]byte, []byte) error { return errDecoded }

func (*nullState) Delete([]byte) error { return errDecoded }

func (*nullState) DeleteRange([]byte, []byte) error { return errDecoded }

func (*nullState) Merge([]byte, []byte) error { return errDecoded }
