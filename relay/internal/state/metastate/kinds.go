package metastate

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Kinds of commands of the metadata group.
const (
	kindPutWebhook byte = iota + 64
	kindDeleteWebhook
	kindPutEventType
	kindDeleteEventType
	kindPutTenant
	kindPutKey
	kindDeleteKey
	kindTouchKeys
	kindClaimIdempotencyKey
	kindIdempotencyRecord
	kindAudited // a command with its audit record: EncodeAudited
	kindUploadModuleChunk
	kindPutPlugin
	kindDeletePlugin
	kindPutQuarantine
	kindLiftQuarantine
	kindCollectGarbage
	kindPutJob
	kindCancelJob
	kindCompleteJobPartition
	kindPutNode
	kindDeleteNode
	kindPutPlacement
	kindResetToSingleNode
	kindPutPlacementWithSets // the placement has several partition sets
	kindPauseDeliveries
	kindRaiseFormat
	kindPutSettings
	kindDeleteTenant
	kindPutOutageReport
	kindNoteDeletedFailures
	kindResealChain
	kindConfirmBackup
	kindDrainNode
	kindPutRetention
	kindPutSecretKeys
	kindComparison
	kindClaimRefresh
	kindFinishRefresh
	kindPutInbound
	kindDeleteInbound
	kindNoteRefusedEvents
	kindEndSession
	kindClaimAccessToken
	kindFinishAccessToken
	kindNoteSilences
	kindExpireRemains
)

// commands has, by kind, the format that introduced a command and the function that applies it. FSM.run itself applies
// kindPutTenant and kindAudited, which need the FSM and came with the first format.
var commands = [256]struct {
	since int
	apply applyFunc
}{
	kindPutWebhook:           {state.FirstFormat, indexed(putWebhook)},
	kindDeleteWebhook:        {state.FirstFormat, plain(deleteWebhook)},
	kindPutEventType:         {state.FirstFormat, indexed(putEventType)},
	kindDeleteEventType:      {state.FirstFormat, plain(deleteEventType)},
	kindPutKey:               {state.FirstFormat, plain(putKey)},
	kindDeleteKey:            {state.FirstFormat, plain(deleteKey)},
	kindTouchKeys:            {state.FirstFormat, plain(touchKeys)},
	kindClaimIdempotencyKey:  {state.FirstFormat, plain(claimIdempotencyKey)},
	kindIdempotencyRecord:    {state.FirstFormat, plain(recordResponse)},
	kindUploadModuleChunk:    {state.FirstFormat, uploadModuleChunk},
	kindPutPlugin:            {state.FirstFormat, indexed(putPlugin)},
	kindDeletePlugin:         {state.FirstFormat, plain(deletePlugin)},
	kindPutQuarantine:        {state.FirstFormat, indexed(putQuarantine)},
	kindLiftQuarantine:       {state.FirstFormat, indexed(liftQuarantine)},
	kindCollectGarbage:       {state.FirstFormat, plain(collectGarbage)},
	kindPutJob:               {state.FirstFormat, indexed(putJob)},
	kindCancelJob:            {state.FirstFormat, plain(cancelJob)},
	kindCompleteJobPartition: {state.FirstFormat, plain(completeJobPartition)},
	kindPutNode:              {state.FirstFormat, plain(putNode)},
	kindDeleteNode:           {state.FirstFormat, plain(deleteNode)},
	kindPutPlacement:         {state.FirstFormat, indexed(putPlacement)},
	kindResetToSingleNode:    {2, indexed(resetToSingleNode)},
	kindPutPlacementWithSets: {state.FormatPartitionSets, indexed(putPlacement)},
	kindPauseDeliveries:      {state.Format5, plain(pauseDeliveries)},
	kindRaiseFormat:          {state.Format5, indexed(raiseFormat)},
	kindPutSettings:          {state.Format7, indexed(putSettings)},
	kindDeleteTenant:         {state.Format7, plain(deleteTenant)},
	kindPutOutageReport:      {state.Format7, plain(putOutageReport)},
	kindNoteDeletedFailures:  {state.Format8, plain(noteDeletedFailures)},
	kindResealChain:          {state.Format8, indexed(resealChain)},
	kindConfirmBackup:        {state.Format8, plain(confirmBackup)},
	kindDrainNode:            {state.Format9, plain(drainNode)},
	kindPutRetention:         {state.Format9, plain(putRetention)},
	kindPutSecretKeys:        {state.Format9, plain(putSecretKeys)},
	kindComparison:           {state.Format9, plain(putComparison)},
	kindClaimRefresh:         {state.Format9, plain(claimRefresh)},
	kindFinishRefresh:        {state.Format9, indexed(finishRefresh)},
	kindPutInbound:           {state.Format9, indexed(putInbound)},
	kindDeleteInbound:        {state.Format9, plain(deleteInbound)},
	kindNoteRefusedEvents:    {state.Format9, plain(noteRefusedEvents)},
	kindEndSession:           {state.Format9, plain(endSession)},
	kindClaimAccessToken:     {state.Format10, plain(claimAccessToken)},
	kindFinishAccessToken:    {state.Format10, indexed(finishAccessToken)},
	kindNoteSilences:         {state.Format10, plain(noteSilences)},
	kindExpireRemains:        {state.Format12, plain(expireRemains)},
	state.KindCheckpoint:     {state.Format9, metaCheckpoint},
}

// applyFunc decodes the body of a command and applies it. index is that of its raft entry.
type applyFunc func(w state.Batch, index uint64, body []byte) (*Result, error)

// indexed returns the applyFunc of a command in JSON.
func indexed[C any](do func(state.Batch, uint64, *C) (*Result, error)) applyFunc {
	return func(w state.Batch, index uint64, body []byte) (*Result, error) {
		c := new(C)
		if err := decodeJSON(w, body, c); err != nil {
			return nil, err
		}
		return do(w, index, c)
	}
}

// plain is like indexed, for a command that doesn't need its index.
func plain[C any](do func(state.Batch, *C) (*Result, error)) applyFunc {
	return indexed(func(w state.Batch, _ uint64, c *C) (*Result, error) { return do(w, c) })
}

// Check returns a command of the metadata group as nodes of a format can apply it: without newer fields that the
// gateway fills in by itself. It also returns what the rest requires. An error means that this program cannot apply the
// command: every replica would stop at it, or drop part of it.
func Check(data []byte, format int) ([]byte, state.Needs, error) {
	p := &nullState{needs: state.Needs{Format: state.FirstFormat}, format: format}
	if _, err := (FSM{}).Apply(p, 0, data); err != nil && !errors.Is(err, errDecoded) {
		return nil, state.Needs{}, err
	}
	audit, command := splitAudited(data)
	for _, kind := range [][]byte{data, command} {
		if len(kind) > 1 && kind[1] != kindRaiseFormat {
			p.needs.Add(commands[kind[1]].since, "")
		}
	}
	if p.command != nil {
		command = append(state.CommandHeader(command[1], len(p.command)), p.command...)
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

// nullState is an empty stand-in for the state, used to check commands of the metadata group. If a command gets as far
// as reading from it, the command was understood.
type nullState struct {
	format         int
	needs          state.Needs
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

	if put, ok := c.(*PutWebhook); ok && put.Webhook != nil && destination.HasOwnRouting(put.Webhook.URL) {
		n.needs.Add(state.Format12, "url")
	}

	removed, err := state.CheckFields(c, n.format, &n.needs)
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
func decodeJSON(w state.Batch, body []byte, c any) error {
	var err error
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
