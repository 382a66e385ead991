package partitionstate

import (
	"reflect"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Kinds of commands of a partition. Their numbers are in logs: add new ones at the end.
const (
	kindAccept byte = iota + 1
	kindRecordOutcomes
	kindReplay
	kindExpire
	kindEvict
	kindPurgeWebhook
	kindErase
	kindResend
	kindEvictFailures
	kindAdvanceJob
	kindClosePartition
	kindDeleteReplayed
	kindCorrectTime
	kindEndWait
	kindStartTotals
	_ // state.KindCheckpoint
	kindEraseEvents
	kindConfirmPurge
	kindPositions
	kindSelectChain
	kindTryNow
	kindDismiss
	kindAdoptErrors
	kindReleaseKept
	kindShed
	kindJobStep
	kindWithdraw
	kindPreparedAccept
	kindEndDelay
)

// commands has, by kind, the format that introduced a command and the function that applies its body.
var commands = [256]struct {
	since int
	apply func(a *applier, body []byte) error
}{
	kindAccept:           {state.FirstFormat, applyWith(readAccept, (*applier).accept)},
	kindRecordOutcomes:   {state.FirstFormat, applyWith(readRecordOutcomes, (*applier).recordOutcomes)},
	kindReplay:           {state.FirstFormat, applyWith(readReplay, (*applier).replay)},
	kindExpire:           {state.FirstFormat, applyWith(readExpire, (*applier).expire)},
	kindEvict:            {state.FirstFormat, applyWith(readEvict, (*applier).evict)},
	kindPurgeWebhook:     {state.FirstFormat, applyWith(readPurgeWebhook, (*applier).purgeWebhook)},
	kindErase:            {state.FirstFormat, applyWith(readErase, (*applier).erase)},
	kindResend:           {state.FirstFormat, applyWith(readResend, (*applier).resend)},
	kindEvictFailures:    {state.FirstFormat, applyWith(readEvictFailures, (*applier).evictFailures)},
	kindAdvanceJob:       {state.FirstFormat, applyWith(readAdvanceJob, (*applier).advanceJob)},
	kindClosePartition:   {state.FormatPartitionSets, applyWith(readClosePartition, (*applier).closePartition)},
	kindDeleteReplayed:   {state.FormatDeleteReplayed, applyWith(readDeleteReplayed, (*applier).deleteReplayed)},
	kindCorrectTime:      {state.Format5, applyWith(readCorrectTime, (*applier).correctTime)},
	kindEndWait:          {state.Format8, applyWith(readEndWait, (*applier).endWait)},
	kindStartTotals:      {state.Format8, applyWith(readStartTotals, (*applier).startTotals)},
	kindEraseEvents:      {state.Format9, applyWith(readEraseEvents, (*applier).eraseEvents)},
	kindConfirmPurge:     {state.Format9, applyWith(readConfirmPurge, (*applier).confirmPurge)},
	kindPositions:        {state.Format9, applyWith(readPositions, (*applier).putPositions)},
	kindSelectChain:      {state.Format9, applyWith(readSelectChain, (*applier).selectChain)},
	kindTryNow:           {state.Format9, applyWith(readTryNow, (*applier).tryNow)},
	kindDismiss:          {state.Format9, applyWith(readDismiss, (*applier).dismiss)},
	kindAdoptErrors:      {state.Format11, applyWith(readAdoptErrors, (*applier).adoptErrors)},
	kindReleaseKept:      {state.Format11, applyWith(readReleaseKept, (*applier).releaseKept)},
	kindShed:             {state.Format12, applyWith(readShed, (*applier).shed)},
	kindJobStep:          {state.Format12, applyWith(readJobStep, (*applier).jobStep)},
	kindWithdraw:         {state.Format12, applyWith(readWithdraw, (*applier).withdraw)},
	kindPreparedAccept:   {state.Format12, applyWith(readPreparedAccept, (*applier).acceptPrepared)},
	kindEndDelay:         {state.Format12, applyWith(readEndDelay, (*applier).endDelay)},
	state.KindCheckpoint: {state.Format9, applyWith(state.ReadCheckpoint, (*applier).checkpoint)},
}

// Check is metastate.Check for a command of a partition.
func Check(data []byte, format int) ([]byte, state.Needs, error) {
	a := &applier{checked: &commandCheck{needs: state.Needs{Format: state.FirstFormat}, format: format}}
	if err := a.run(data); err != nil {
		return nil, state.Needs{}, err
	}
	a.checked.needs.Add(commands[data[1]].since, "")
	if a.checked.command != nil {
		data = a.checked.command
	}
	return data, a.checked.needs, nil
}

// commandCheck checks a partition's command instead of applying it.
type commandCheck struct {
	format  int
	needs   state.Needs
	command []byte // without the fields that nodes of the format do not know; nil: it has no such fields
}

func (c *commandCheck) check(command any) error {
	removed, err := state.CheckFields(command, c.format, &c.needs)
	if err == nil && removed {
		c.command = command.(interface{ Encode() []byte }).Encode()
	}
	return err
}

var newEventRules = state.FieldRulesOf(reflect.TypeFor[NewEvent]())

// EventNeeds returns what the events that a user publishes require of every node.
func EventNeeds(events []NewEvent) state.Needs {
	for i := range events {
		if newEventRules.Used(reflect.ValueOf(&events[i])) {
			needs := state.Needs{Format: state.FirstFormat}
			_, _ = state.CheckFields(events, state.Format, &needs) // the API has checked the values
			return needs
		}
	}
	return state.Needs{Format: state.FirstFormat}
}
