package plugins

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// run is a plugin chain in progress.
type run struct {
	host       *Host
	in         *relay.ChainInput
	out        *relay.ChainResult
	headers    headers
	body       []byte                 // input of the next plugin
	hasOutput  bool                   // body is the output of a plugin, in out.Body; otherwise it is in.Body
	more       bool                   // another plugin follows the current one
	earlier    []relay.ResolvedPlugin // the plugins before the current one
	isDelivery bool                   // the result goes to a receiver or is stored, so random values must be secret
	spare      []byte                 // memory for the next plugin's output in canonical form
	raw        []byte                 // memory for the output as the plugin wrote it
}

// Run runs a plugin chain on the caller's goroutine and fills out. Apart from durations, the result depends only on the
// chain, the input and Options.Secret.
//
// The memory in out is reused, so a caller that passes the same out again causes no allocations. out holds no reference
// to the host or to in. A version that was not prepared is prepared first.
//
// Plugins can set any header that header_set allows, including Content-Type and User-Agent, which then replace the
// gateway's.
func (h *Host) Run(chain []relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult) {
	_ = h.run(context.Background(), chain, in, out, true) // only the context can cause an error
}

// DryRun runs a chain outside of deliveries, in a turn of RunExclusive. If ctx ends, no further plugin starts, and out
// is not valid. A plugin with version 0 is the inspected module with its SHA256, until UploadReport.Done is called.
// Random values are not those of Run, so a preview doesn't reveal them.
func (h *Host) DryRun(ctx context.Context, tenant uint32, chain []relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult) error {
	return h.RunExclusive(ctx, tenant, func() error { return h.run(ctx, chain, in, out, false) })
}

func (h *Host) run(
	ctx context.Context, chain []relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult, isDelivery bool,
) (err error) {
	r := h.runs.Get().(*run)
	r.begin(h, in, out)
	r.isDelivery = isDelivery
	for i := range chain {
		r.earlier = chain[:i]
		r.more = i+1 < len(chain)
		if err = ctx.Err(); err != nil || !r.link(&chain[i]) {
			break
		}
	}
	r.finish()
	h.runs.Put(r)
	return err
}

func (r *run) begin(h *Host, in *relay.ChainInput, out *relay.ChainResult) {
	*r = run{host: h, in: in, out: out, headers: headers{list: out.Headers[:0]}, body: in.Body, spare: r.spare, raw: r.raw}
	out.Verdict, out.Reason, out.Steps, out.Reusable = relay.ChainDeliver, "", out.Steps[:0], true
	out.ContentType, out.Method, out.Path, out.UsesAttemptAt = "", "", "", false
	out.StoppedBy = ""
	out.StopReason = ""
}

func (r *run) finish() {
	switch {
	case r.out.Verdict != relay.ChainDeliver:
		r.out.Body, r.headers.list = r.out.Body[:0], r.headers.list[:0]
		r.out.Method, r.out.Path = "", ""
	case !r.hasOutput:
		r.out.Body = append(r.out.Body[:0], r.body...)
	}
	r.out.Headers = r.headers.list
	r.out.Reusable = r.out.Reusable && r.out.Verdict != relay.ChainFail && !r.out.UsesAttemptAt
	*r = run{spare: r.spare, raw: r.raw}
}

func (r *run) stop(verdict relay.ChainAction, ref, reason string) {
	r.out.Verdict = verdict
	r.out.StoppedBy = ref
	r.out.StopReason = reason
	r.out.Reason = ref + ": " + reason
}

// link runs one plugin and reports whether the chain continues.
func (r *run) link(l *relay.ResolvedPlugin) bool {
	if l.Use.SealedConfig != nil {
		r.stop(relay.ChainFail, l.Use.Name, "its config can't be decrypted: restore the secret.key that belongs to the data")
		return false
	}
	if l.Plugin == nil {
		r.stop(relay.ChainFail, l.Use.Name, "there is no such version any more: push it again, or take it out of the webhook's plugins")
		return false
	}
	step := r.step(l.Plugin)
	if f := r.call(l, step); f != nil {
		r.fail(f, step)
		r.policy(l, f)
	} else if step.Decision == relay.DecisionDrop {
		r.stop(relay.ChainDrop, l.Plugin.Ref(), step.Reason)
	}
	if r.out.Verdict != relay.ChainDeliver {
		return false
	}
	if r.in.CaptureSteps {
		step.Output = append(step.Output, r.body...)
	}
	return true
}

// step appends a step to the result.
func (r *run) step(p *relay.Plugin) *relay.PluginStep {
	n := len(r.out.Steps)
	if n == cap(r.out.Steps) {
		r.out.Steps = append(r.out.Steps, relay.PluginStep{})
	}
	r.out.Steps = r.out.Steps[:n+1]
	s := &r.out.Steps[n]
	*s = relay.PluginStep{Name: p.Name, Version: p.Version, Logs: s.Logs[:0], Output: s.Output[:0]}
	return s
}

// fail records an error in the plugin's step and removes the headers that the plugin has set.
func (r *run) fail(f *guestError, step *relay.PluginStep) {
	step.Decision, step.Reason, step.Crashed = relay.DecisionError, f.message, f.crashed
	step.NodeFailed = f.nodeFailed
	r.out.Reusable = false
	r.headers.rollback()
}

// policy applies the webhook's on_error setting. Failures of the node are retried instead, unless this is the last
// attempt.
func (r *run) policy(l *relay.ResolvedPlugin, f *guestError) {
	switch onError := l.Use.OnError; {
	case f.nodeFailed && !r.in.LastAttempt:
		r.stop(relay.ChainFail, l.Plugin.Ref(), f.message)
	case onError == relay.OnErrorDeliverOriginal:
	case onError == relay.OnErrorDrop:
		r.stop(relay.ChainDrop, l.Plugin.Ref(), f.message)
	default:
		r.stop(relay.ChainFail, l.Plugin.Ref(), f.message)
	}
}

// call runs a plugin in an instance of its pool.
func (r *run) call(l *relay.ResolvedPlugin, step *relay.PluginStep) *guestError {
	v, err := r.host.version(l.Plugin)
	if err != nil {
		return nodeError(err)
	}
	in, err := v.pool.acquire(context.Background())
	if err != nil {
		return nodeError(err)
	}
	f, usable := r.transform(in, l, step)
	if !r.in.DryRun {
		v.stats.count(in.elapsed, f != nil)
	}
	if f != nil && f.bug != nil {
		r.host.options.Logger.Error("plugin call failed because of a fault in edgerelay", "plugin", l.Plugin.Ref(), "store", l.Plugin.Tenant, "error", f.bug)
	}
	v.pool.giveBack(in, usable)
	return f
}

// nodeError converts an error from before a call. It counts as the node's failure, unless it is a guestError already.
func nodeError(err error) *guestError {
	if f, ok := errors.AsType[*guestError](err); ok {
		return f
	}
	return &guestError{message: "cannot be run on this node: " + err.Error(), nodeFailed: true}
}

// transform calls the guest for the event and interprets its result. It reports whether the instance may be reused.
func (r *run) transform(in *instance, l *relay.ResolvedPlugin, step *relay.PluginStep) (f *guestError, usable bool) {
	c := &in.call
	c.in, c.link, c.body, c.headers, c.output = r.in, l, r.body, &r.headers, r.raw[:0]
	c.run = r
	c.maxOutput = r.host.maxOutputFor(len(r.in.Body))
	fuel := r.host.fuelFor(len(r.in.Body))
	wall := wallClockFor(fuel)
	if r.in.ExtraTime {
		wall *= extraTimeFactor
	}

	granted := fuel
	if c.isScript {
		granted = withScriptMargin(fuel)
	}

	code, f := in.run(granted, wall, step)
	step.Fuel = min(step.Fuel, in.startFuel+fuel) // the margin is not shown
	if f == errTime && r.in.ExtraTime {
		f = errExtraTime
	}

	r.raw, c.output = c.output, nil
	r.out.Reusable = r.out.Reusable && !c.usesWebhook
	r.out.UsesAttemptAt = r.out.UsesAttemptAt || c.usesAttemptAt
	if f != nil {
		return f.withBudget(fuel, wall), false
	}
	switch code {
	case 0:
		step.Decision = relay.DecisionUnchanged
	case 1:
		if in.engine != nil && c.request.contentType == "" && isBoolean(r.raw) {
			return errScriptBoolean, true
		}
		step.Decision, f = relay.DecisionOutput, r.output(c)
	case 2:
		step.Decision, step.Reason = relay.DecisionDrop, c.reason
		if c.reason == "" {
			step.Reason = "dropped, without a reason"
		}
	case 3:
		if f = (&guestError{message: c.reason}); c.reason == "" {
			f.message = "failed, without a reason"
		} else if in.engine != nil {
			f = in.scriptError(c.reason)
		}
		if !f.crashed {
			f.message = c.withRefusals(f.message)
		}
	default:
		f = &guestError{message: fmt.Sprintf("transform returned %d: it is 0 to 3", code)}
	}
	if f == nil {
		r.headers.commit()
		r.out.Method = cmp.Or(c.request.method, r.out.Method)
		if c.request.hasPath {
			r.out.Path = c.request.path
		}
	}
	return f, true
}

// output makes the guest's output the new body.
func (r *run) output(c *invocation) *guestError {
	if c.outputLength < 0 {
		return &guestError{message: "transform returned 1, deliver the output, and there is none"}
	}
	if c.outputLength > c.maxOutput {
		return c.outputTooLarge(c.outputLength)
	}
	if c.request.contentType != "" {
		return r.rawOutput(c.request.contentType)
	}
	made, inexact, err := canonical.Append(r.spare[:0], r.raw)
	r.spare = made
	switch {
	case err != nil:
		return &guestError{message: "its output " + mistake(err)}
	case len(inexact) > 0 && r.host.options.StrictNumbers && !r.in.Inbound:
		return &guestError{message: "its output has a number that loses precision in JavaScript and other JSON parsers: " + inexact[0]}
	case len(made) > c.maxOutput:
		return c.outputTooLarge(len(made))
	}
	r.out.Body, r.spare = made, r.out.Body
	r.body, r.hasOutput = made, true
	return nil
}

// rawOutput makes the guest's output the body as it is.
func (r *run) rawOutput(contentType string) *guestError {
	if r.more {
		return &guestError{message: "returned a raw body, which only the last plugin of a chain may do: move it to the end"}
	}
	r.out.Body = append(r.out.Body[:0], r.raw...)
	r.body, r.hasOutput, r.out.ContentType = r.out.Body, true, contentType
	return nil
}

// mistake describes why an output is not valid.
func mistake(err error) string {
	if e, ok := errors.AsType[*canonical.Error](err); ok && e.Reason == canonical.DuplicateKey {
		return fmt.Sprintf("has the key %q twice (at byte %d)", e.Path, e.Offset)
	}
	return err.Error()
}
