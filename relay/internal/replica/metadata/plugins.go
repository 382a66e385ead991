package metadata

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// PutPlugin creates the next version of a tenant's plugin from a module. When it returns, the version is in effect. It
// sets Version, SHA256, Size and the revision itself. If the module is that of the newest version, it returns that
// version. The caller must keep the module loaded on this node, so that the new version takes effect without delay.
func (c *Changes) PutPlugin(ctx context.Context, p *relay.Plugin, module []byte) (*relay.Plugin, error) {
	if n := len(module); n == 0 || n > metastate.MaxModule {
		return nil, relay.Invalid("module", fmt.Sprintf("has %d bytes, but must have from 1 to %d", n, metastate.MaxModule))
	}
	if err := c.checkDisk(); err != nil {
		return nil, err
	}
	if p.AttemptClock { // the command would be refused too, but only after older nodes have tried to load the module
		if err := c.group.RequireFormat(ctx, state.Needs{Format: state.Format12}); err != nil {
			return nil, err
		}
	}

	sum := sha256.Sum256(module)
	named := *p
	named.SHA256 = hex.EncodeToString(sum[:])
	if newest := c.group.opt.Registry.Plugin(p.Tenant, p.Name, 0); newest == nil || !newest.RunsLike(&named) {
		if err := c.stageModule(ctx, sum, module); err != nil {
			return nil, err
		}
		c.group.Loader.prefetchOnPeers(ctx, pendingModule{p.Tenant, named.SHA256})
	}
	result, err := c.group.Propose(ctx, &metastate.PutPlugin{Plugin: &named, IfVersion: metastate.IfVersion(ctx)})
	if err != nil {
		return nil, err
	}
	return result.Plugins[0], nil
}

// StoreEngine stores the module of an engine, unless scripts refer to it already. They must be created soon after.
func (c *Changes) StoreEngine(ctx context.Context, module []byte) error {
	if err := c.checkDisk(); err != nil {
		return err
	}
	sum := sha256.Sum256(module)
	if m, err := metastate.LoadModule(c.group.View(), sum[:]); err != nil || m != nil && m.Referenced > 0 {
		return err
	}
	return c.stageModule(ctx, sum, module)
}

// stageModule uploads the missing chunks of a module. It always sends the first one, which protects the existing chunks
// from garbage collection.
func (c *Changes) stageModule(ctx context.Context, sum [sha256.Size]byte, module []byte) error {
	m, err := metastate.LoadModule(c.group.View(), sum[:])
	if err != nil {
		return err
	}
	ctx = relay.WithAudit(ctx, nil) // the new version has an audit record of its own
	for i := 0; i*metastate.ModuleChunk < len(module); i++ {
		if i > 0 && m != nil && m.Has(i) {
			continue
		}
		chunk := module[i*metastate.ModuleChunk : min((i+1)*metastate.ModuleChunk, len(module))]
		if _, err := c.group.Propose(ctx, &metastate.UploadModuleChunk{Stamp: c.group.stamp(), Sum: sum, Size: len(module), Number: i, Bytes: chunk}); err != nil {
			return err
		}
	}
	return nil
}

// DeletePlugin deletes a version of a tenant's plugin, or all versions if version is 0. It fails while a webhook's
// chain uses one.
func (c *Changes) DeletePlugin(ctx context.Context, tenant uint32, name string, version int) error {
	stamp, err := c.lastStamp()
	if err != nil {
		return err
	}
	_, err = c.group.Propose(ctx, &metastate.DeletePlugin{
		Stamp: stamp, Tenant: tenant, Name: name, Version: version, IfVersion: metastate.IfVersion(ctx),
	})
	return err
}

// Quarantine stops the deliveries of a webhook because of a plugin version in its chain. It fails with a conflict if
// the chain does not use that version (any more).
func (c *Changes) Quarantine(ctx context.Context, tenant uint32, webhookID string, q relay.Quarantine) error {
	_, err := c.group.Propose(ctx, &metastate.PutQuarantine{Tenant: tenant, ID: webhookID, Quarantine: q})
	return err
}

// LiftQuarantine ends the quarantine of a webhook's plugin, whatever its version.
func (c *Changes) LiftQuarantine(ctx context.Context, tenant uint32, webhookID, name string) (*relay.Webhook, error) {
	result, err := c.group.Propose(ctx, &metastate.LiftQuarantine{Tenant: tenant, ID: webhookID, Name: name})
	if err != nil {
		return nil, err
	}
	return c.group.opt.Keyring.OpenMasked(result.Webhook), nil
}

// ReadModule returns the bytes of a module by their SHA-256 in hex.
func (g *Group) ReadModule(sha256 string) ([]byte, error) {
	sum, err := hex.DecodeString(sha256)
	if err != nil {
		return nil, fmt.Errorf("digest of a module: %w", err)
	}
	module, err := metastate.ReadModule(g.View(), sum)
	if err == nil && module == nil {
		err = relay.NotFound("no module " + sha256)
	}
	return module, err
}
