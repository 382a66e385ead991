package dryrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// selectionTime limits how long warnNoEvents delays the response to a change.
const selectionTime = time.Second

// errSelected ends the search at the first event that the webhook would get.
var errSelected = errors.New("the webhook gets an event")

// selection describes what a saved webhook would do with the recent events.
type selection struct {
	filtered       int    // it subscribes to them, but its filter drops them
	passed, failed int    // it subscribes to them, and its filter lets them pass or has an error
	fault          string // that of the newest, with its id
	unsubscribed   int    // only its previous version subscribes to them
	channel        string // of one of them; it differs only by case from a channel of the webhook
}

// WarnAboutEvents returns the warnings that recent events give about a saved webhook. before is nil for a new one.
func (h Runner) WarnAboutEvents(ctx context.Context, before, after *relay.Webhook) []relay.Warning {
	return append(h.warnNoEvents(ctx, before, after), h.warnUnordered(ctx, before, after)...)
}

// warnNoEvents warns if a change of filter, event types or channels leaves a webhook with none of the recent events, or
// if its filter fails on one. before is nil for a new webhook. No plugins run. If the events can't be read now, there
// is no warning.
func (h Runner) warnNoEvents(ctx context.Context, before, after *relay.Webhook) []relay.Warning {
	if !h.mayReadEvents() || !maySelectLess(before, after) || ctx.Err() != nil {
		return nil
	}

	s, err := h.readSelection(ctx, before, after)
	if err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return nil
	}

	w := relay.Warning{Code: "no_recent_event_matches"}
	switch {
	case s.failed > 0:
		w.Field = "filter"
		w.Message = fmt.Sprintf("filter fails on %d of %d recent events, so events like them will fail, such as %s",
			s.failed, s.failed+s.filtered+s.passed, s.fault)
		if s.passed > 0 {
			w.Code = "filter_fails"
		}
	case s.passed > 0:
		return nil
	case s.filtered > 0:
		w.Field = "filter"
		w.Message = fmt.Sprintf("filter would have skipped all recent events of this webhook (%d checked); "+
			"check its names and values, which are case-sensitive", s.filtered)
	case s.channel != "":
		w.Field = "channels"
		w.Message = fmt.Sprintf("channels matches no recent event, but some have the channel %q; "+
			"use the same upper and lower case", s.channel)
	case s.unsubscribed > 0:
		w.Field = "events"
		if !slices.Equal(before.Channels, after.Channels) && len(after.Channels) > 0 {
			w.Field = "channels"
		}
		w.Message = fmt.Sprintf("the webhook no longer subscribes to any of its recent events (%d checked); "+
			"check its event types and channels", s.unsubscribed)
	default:
		return nil
	}
	return []relay.Warning{w}
}

// mayReadEvents is false for a customer, who could find out hidden channels and data by trying settings.
func (h Runner) mayReadEvents() bool {
	return h.Principal.Customer == "" && h.Principal.Role.Allows(relay.RoleRead)
}

func maySelectLess(before, after *relay.Webhook) bool {
	if before == nil {
		return after.Filter != "" || len(after.Channels) > 0
	}

	newFilter := after.Filter != "" && after.Filter != before.Filter
	fewerTypes := slices.ContainsFunc(before.Events, func(t string) bool { return !slices.Contains(after.Events, t) })
	otherChannels := len(after.Channels) > 0 && !slices.Equal(before.Channels, after.Channels)
	filtersOtherTypes := after.Filter != "" && !slices.Equal(before.Events, after.Events)
	return newFilter || filtersOtherTypes || fewerTypes || otherChannels
}

// readSelection returns errSelected if the webhook has no filter, and would get one of the recent events.
func (h Runner) readSelection(ctx context.Context, before, after *relay.Webhook) (s selection, err error) {
	leave, err := h.EnterPreview()
	if err != nil {
		return s, err
	}
	defer leave()

	ctx, cancel := context.WithTimeout(ctx, selectionTime)
	defer cancel()

	version, err := h.newVersion(&relay.Webhook{Filter: after.Filter}, nil)
	if err != nil {
		return s, err
	}

	// A new webhook is compared with the events of all channels and customers. Its own often have none yet, and a
	// search for them would take all the time.
	recent := h.recentOf(cmp.Or(before, &relay.Webhook{Tenant: after.Tenant, Events: after.Events}), after)
	_, err = recent.Each(ctx, h.Node.Partitions, func(e *relay.Event) error {
		switch {
		case !subscribes(after, e):
			s.addUnsubscribed(before, after, e)
			return nil
		case after.Filter == "":
			return errSelected
		case e.Data == nil: // erased
			return nil
		}

		dropped, err := version.applyFilter(ctx, e)
		switch {
		case err != nil:
			return err
		case dropped == nil:
			s.passed++
		case dropped.errors == 0:
			s.filtered++
		default:
			s.failed++
			s.fault = cmp.Or(s.fault, e.ID+": "+strings.TrimPrefix(dropped.Reason, filterFails))
		}
		return nil
	})
	return s, err
}

func (s *selection) addUnsubscribed(before, after *relay.Webhook, e *relay.Event) {
	if before != nil {
		s.unsubscribed++
	}

	for _, channel := range e.Channels {
		similar := slices.ContainsFunc(after.Channels, func(own string) bool { return strings.EqualFold(own, channel) })
		if similar && !slices.Contains(after.Channels, channel) {
			s.channel = channel
		}
	}
}
