package inbounds

import (
	"cmp"
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// trialTime is how long a trial starts further runs.
const trialTime = 10 * time.Second

// trial tries a plugin at an endpoint.
type trial struct {
	Tester
	endpoint *inbound.Endpoint // with the settings that it is going to have
	current  *inbound.Endpoint // as it is stored; nil: it is new
	plugin   *relay.Plugin
	config   []byte
}

// Try runs a plugin at an endpoint that has one, on each topic that the endpoint has received, or only on one of its
// event types. The decision is an error if the plugin fails on a request that the stored endpoint accepts. It is
// relay.DecisionSkipped if another failure leaves doubt.
func (t Tester) Try(ctx context.Context, e *inbound.Endpoint, p *relay.Plugin, only string) (relay.Trial, error) {
	config, err := inbound.PluginConfig(e.Inbound, t.Node.Keyring)
	if err != nil {
		return relay.Trial{}, err
	}

	x := trial{t, e, t.Node.Inbound.ByName(e.Tenant, e.Name), p, config}
	requests, err := x.requestsOfTopics(ctx, only)
	if err != nil {
		return relay.Trial{}, err
	}

	result, anyPassed, err := x.runAll(ctx, requests)
	if err != nil || anyPassed || result.Decision == relay.DecisionError {
		return result, err
	}

	// No request fits the plugin, so a sample must decide.
	guess, err := x.runGuessed(ctx)
	if result.Decision == "" || guess.Decision == relay.DecisionError {
		return guess, err
	}
	return result, err
}

// runAll returns the worst result, which has no decision if no request says anything about the plugin.
func (t *trial) runAll(ctx context.Context, requests []trialRequest) (worst relay.Trial, anyPassed bool, _ error) {
	var onEvent relay.Trial          // the first error with a stored event
	passedTypes := map[string]bool{} // with a stored event, which the sample of its type can't overrule
	began := time.Now()

	for _, request := range requests {
		if time.Since(began) > trialTime {
			worst = skipped("there was no time for all topics of the inbound endpoint " + t.endpoint.Name)
			break
		}

		if request.origin == sampled && passedTypes[request.eventType] {
			continue
		}

		result, err := t.runOne(ctx, request)
		isEvent := request.origin == stored || request.origin == translated
		switch {
		case err != nil, result.Decision == relay.DecisionError && !isEvent:
			return result, false, err
		case result.Decision == relay.DecisionError:
			onEvent = cmp.Or(onEvent, result)
		case result.Decision != relay.DecisionSkipped:
			anyPassed = true
			if request.origin == stored {
				passedTypes[request.eventType] = true
			}
			worst = cmp.Or(worst, result)
		case request.origin != translated && worst.Decision != relay.DecisionSkipped:
			worst = result
		}
	}

	// A plugin that passes nothing may just need what no event has: a header, or a field that the current one removes.
	switch {
	case onEvent.Decision == "":
		return worst, anyPassed, nil
	case anyPassed:
		return onEvent, true, nil
	}
	return skipped("a stored event lacks headers and removed fields, which may be the cause of this: " + onEvent.Reason),
		false, nil
}

// runGuessed tries the samples that an endpoint may get. They are alternatives, so passing one is enough.
func (t *trial) runGuessed(ctx context.Context) (worst relay.Trial, _ error) {
	for _, s := range samplesOf(t.endpoint) {
		call, err := s.call(t.endpoint, t.Node.Now())
		if err != nil {
			return relay.Trial{}, err
		}

		result, err := t.runOne(ctx, trialRequest{call: call, origin: guessed, name: "a sample request"})
		if err != nil || result.Decision != relay.DecisionError && result.Decision != relay.DecisionSkipped {
			return result, err
		}
		if worst.Decision == "" || result.Decision == relay.DecisionError {
			worst = result
		}
	}
	return worst, nil
}

func skipped(reason string) relay.Trial {
	return relay.Trial{Event: relay.InboundTrial, Decision: relay.DecisionSkipped, Reason: reason}
}

func (t *trial) runOne(ctx context.Context, request trialRequest) (relay.Trial, error) {
	run, err := t.run(ctx, t.endpoint, request.call, t.plugin, t.config)
	if err != nil {
		return relay.Trial{}, err
	}
	if run.failure == nil {
		return run.trial(), nil
	}

	// The reason is stored with a plugin, where no erasure finds it, so it must not quote a real request.
	cause := run.failure.Summary
	if request.origin == guessed || request.origin == sampled {
		cause = destination.Masker{}.With(destination.ConfigValues(t.config)...).PluginText(run.failure.Detail)
	}
	reason := "at the inbound endpoint " + t.endpoint.Name + ", with " + request.name + ", the plugin " + cause

	accepted, err := t.isAcceptedNow(ctx, request)
	switch {
	case err != nil:
		return relay.Trial{}, err
	case !accepted && request.origin == guessed:
		return skipped("it failed its test with a sample request, which may not fit the sender. Try a real one with " +
			"POST /api/inbound/" + t.endpoint.Name + "/test. The plugin " + cause), nil
	case !accepted:
		return skipped("it has a failure that the current plugin has too: " + reason), nil
	}

	result := run.trial()
	result.Decision = relay.DecisionError
	result.Reason = reason
	return result, nil
}

// isAcceptedNow reports whether the stored endpoint is known to accept a request.
func (t *trial) isAcceptedNow(ctx context.Context, request trialRequest) (bool, error) {
	if t.current == nil || t.current.Plugin == nil {
		return request.origin != guessed, nil
	}

	p := t.Node.Registry.Resolve(t.current.Tenant, t.current.Plugin.Name)
	config, err := inbound.PluginConfig(t.current.Inbound, t.Node.Keyring)
	if p == nil || err != nil {
		return false, nil
	}

	run, err := t.run(ctx, t.current, request.call, p, config)
	return err == nil && run.failure == nil, err
}

// tryNewPlugin tries the plugin of an endpoint if a change gives it another plugin or config. old may be nil.
func (h Handler) tryNewPlugin(old, in *relay.Inbound, onFailure string) ([]relay.Warning, error) {
	if !in.HasOtherPlugin(old) {
		return nil, nil
	}

	p := h.Node.Registry.Resolve(in.Tenant, in.Plugin.Name)
	if p == nil {
		return nil, errNoPlugin(fieldPluginName, in.Plugin.Name)
	}

	var result relay.Trial
	err := h.WhileConnected(func(ctx context.Context) (err error) {
		result, err = Tester{h.Node, h.DryRuns}.Try(ctx, inbound.Unsaved(in, h.Node.Keyring), p, "")
		return err
	})

	warning := relay.Warning{Code: "plugin_trial_incomplete", Field: "plugin"}
	switch {
	case err != nil && onFailure == "reject":
		return nil, err
	case err != nil: // a busy node must not keep a corrected plugin from being attached
		warning.Message = "the plugin " + p.Ref() + " was not tested: " + err.Error()
	case result.Decision == relay.DecisionSkipped:
		warning.Message = Inconclusive(p, result)
	case result.Decision == relay.DecisionError:
		warning.Code = "plugin_trial_failed"
		warning.Message = dryrun.TrialFailed(h.Node.Registry, h.Tenant, p, &result)
		if onFailure == "reject" {
			return nil, &relay.Error{Code: web.CodeTrialFailed, Message: warning.Message + ". Nothing was saved"}
		}
	default:
		return nil, nil
	}
	return []relay.Warning{warning}, nil
}

// Inconclusive explains a trial whose decision is relay.DecisionSkipped.
func Inconclusive(p *relay.Plugin, t relay.Trial) string {
	return "the test of the plugin " + p.Name + " is not conclusive, because " + t.Reason
}
