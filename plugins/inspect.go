package plugins

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/plugins/wasm"
	"github.com/omnisales/edgerelay/relay"
)

// UploadReport describes an uploaded module that has passed all checks.
type UploadReport struct {
	SHA256  string
	Size    int
	Exports []string
	// LaterImports is the value for relay.Plugin.LaterImports.
	LaterImports bool
	Compile      time.Duration
	Trial        relay.Trial // result of a call with a sample event
	// Done must be called once the module has become a version, or will not become one. Until then the loaded module is
	// kept for the version.
	Done func()
}

// Inspect runs all checks that an upload must pass: size, validation, rewriting, compilation, loading, _initialize and
// init. Then it makes a trial call with the given input, whose result does not matter for the upload.
//
// If the module is at fault, the error is a *relay.Error with the code "invalid" and the field "module". One module is
// compiled at a time. The steps before and after the compilation wait in the same queue as dry runs, in which tenants
// take turns. So uploads do not delay deliveries.
func (h *Host) Inspect(ctx context.Context, tenant uint32, module []byte, trial *relay.ChainInput) (*UploadReport, error) {
	if err := h.checkSize(module); err != nil {
		return nil, err
	}
	if _, engine, ok := javascript.Unpack(module); ok && engine != javascript.EngineSum() {
		return nil, invalidModule("the module is a script for the JavaScript engine of another release; upload the script itself")
	}
	p, err := h.holdUpload(tenant, hashOf(module))
	if err != nil {
		return nil, err
	}
	found := &UploadReport{SHA256: p.sha, Size: len(module), Done: sync.OnceFunc(func() { h.releaseUpload(p) })}
	if err = p.inspect(ctx, module, trial, found); err == nil {
		return found, nil
	}
	found.Done()
	var f *guestError
	var r *rejection
	switch {
	case errors.As(err, &f) && f.quoted:
		return nil, invalidModule("the module did not start: " + f.message)
	case f != nil && !f.nodeFailed:
		return nil, invalidModule("the module did not start: it " + f.message)
	case f != nil:
		return nil, &relay.Error{Code: relay.CodeOverloaded, Message: "the module did not start, because it " + f.message, RetryAfter: 10}
	case errors.As(err, &r):
		return nil, invalidModule(r.message)
	}
	return nil, err
}

// checkSize refuses a module that is too large. A script counts without the module around it, as in its upload.
func (h *Host) checkSize(module []byte) error {
	kind := "module"
	content := module
	if script, _, ok := javascript.Unpack(module); ok {
		kind = "script"
		content = script
	}
	if len(content) <= h.limits.ModuleBytes {
		return nil
	}

	message := fmt.Sprintf("the %s has %s, the limit is %s (--plugin-module-bytes)",
		kind, wasm.Size(len(content)), wasm.Size(h.limits.ModuleBytes))
	return invalidModule(javascript.WithLargestImports(message, content))
}

func invalidModule(message string) *relay.Error { return relay.InvalidBecause("module", message) }

// Prefetch loads a module that another node has inspected and that is about to become a version. done is the same as in
// UploadReport.
func (h *Host) Prefetch(ctx context.Context, tenant uint32, sha256 string) (done func(), err error) {
	p, err := h.holdUpload(tenant, sha256)
	if err != nil {
		return nil, err
	}
	done = sync.OnceFunc(func() { h.releaseUpload(p) })
	module, err := h.readModule(sha256)
	if err == nil {
		err = p.inspect(ctx, module, nil, &UploadReport{})
	}
	if err != nil {
		done()
		return nil, fmt.Errorf("make module %s ready: %w", sha256, err)
	}
	return done, nil
}

// inspect loads the module, and makes a trial call unless trial is nil.
func (p *modulePool) inspect(ctx context.Context, module []byte, trial *relay.ChainInput, found *UploadReport) error {
	h := p.host
	var program *program
	err := h.RunExclusive(ctx, p.tenant, func() (err error) {
		program, err = h.program(module)
		return err
	})
	if err != nil {
		return err
	}
	found.Exports, found.LaterImports = program.module.Exports, hasLaterImports(program.module)
	// The compilation has a queue of its own, so that dry runs do not wait for it.
	var dir string
	err = h.compileQueue.run(ctx, p.tenant, func() (err error) {
		start := h.now()
		dir, _, err = h.compiled(ctx, program.module, true)
		found.Compile = h.now() - start
		return err
	})
	if err != nil {
		return err
	}
	defer h.cache.release(filepath.Base(dir))
	return h.RunExclusive(ctx, p.tenant, func() (err error) {
		if err = p.buildUpload(ctx, program); err == nil && trial != nil {
			found.Trial, err = p.runTrial(ctx, trial)
		}
		return err
	})
}

// runTrial makes the trial call.
func (p *modulePool) runTrial(ctx context.Context, in *relay.ChainInput) (relay.Trial, error) {
	guest, err := p.acquire(ctx)
	if err != nil {
		return relay.Trial{}, err
	}
	var r run
	var out relay.ChainResult
	r.begin(p.host, in, &out)
	link := relay.ResolvedPlugin{Plugin: &relay.Plugin{AttemptClock: true}}
	step := r.step(link.Plugin)
	f, usable := r.transform(guest, &link, step)
	if f != nil {
		r.fail(f, step)
	}
	p.giveBack(guest, usable)
	return relay.Trial{Event: in.EventType, Decision: step.Decision, Reason: step.Reason, MicroS: step.DurationUS, Fuel: step.Fuel, Memory: step.Memory}, nil
}
