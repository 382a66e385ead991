package metadata

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// PutInbound creates or changes an inbound endpoint. It sets in.Version to the new version.
func (c *Changes) PutInbound(ctx context.Context, in *relay.Inbound) error {
	result, err := c.group.Propose(ctx, &metastate.PutInbound{Inbound: *in})
	if err == nil {
		in.Version = result.Inbound.Version
	}
	return err
}

// DeleteInbound deletes an inbound endpoint.
func (c *Changes) DeleteInbound(ctx context.Context, in *relay.Inbound) error {
	_, err := c.group.Propose(ctx, &metastate.DeleteInbound{
		Tenant: in.Tenant, Name: in.Name, ID: in.ID, IfVersion: metastate.IfVersion(ctx), Stamp: c.group.stamp(),
	})
	return err
}

// ResealInbound is Reseal for an inbound endpoint.
func (c *Changes) ResealInbound(ctx context.Context, in *relay.Inbound) error {
	secrets, err := c.reseal(in.Secrets())
	if err != nil {
		return err
	}
	return c.PutInbound(ctx, in.WithSecrets(secrets))
}

// versionsOfInbound returns the plugin version that an endpoint runs, if there is one.
func (g *Group) versionsOfInbound(in *relay.Inbound) []*relay.Plugin {
	if in.Plugin == nil {
		return nil
	}
	if p := g.opt.Registry.Resolve(in.Tenant, in.Plugin.Name); p != nil {
		return []*relay.Plugin{p}
	}
	return nil
}

func (g *Group) loadInbound(view state.Reader) error {
	var all []*relay.Inbound
	if err := metastate.InboundEndpoints(view, func(in *relay.Inbound) { all = append(all, in) }); err != nil {
		return fmt.Errorf("read inbound endpoints: %w", err)
	}
	g.Inbound.Reset(all)
	return nil
}

// inboundQuery is the request of peer.MethodInboundRequests.
type inboundQuery struct {
	IDs   []string `json:"ids"`
	Limit int      `json:"limit"` // for each endpoint
}

// InboundRequests returns the last requests to some endpoints, by id and newest first. Each node that answers adds at
// most limit for an endpoint.
func (g *Group) InboundRequests(ids []string, limit int) map[string][]inbound.Record {
	if len(ids) == 0 {
		return nil
	}

	query := &inboundQuery{ids, limit}
	request, _ := json.Marshal(query) // texts and a number can always be encoded
	all := g.ownInboundRequests(query)
	for _, reply := range peer.AskOthers[map[string][]inbound.Record](g.Peers, peer.MethodInboundRequests, request) {
		for id, records := range *reply {
			all[id] = inbound.Merge(all[id], records)
		}
	}
	return all
}

func (g *Group) serveInboundRequests(_ context.Context, _ string, request []byte) ([]byte, error) {
	query, err := peer.ReadJSON[inboundQuery](request)
	if err != nil {
		return nil, err
	}
	return json.Marshal(g.ownInboundRequests(query))
}

func (g *Group) ownInboundRequests(query *inboundQuery) map[string][]inbound.Record {
	all := map[string][]inbound.Record{}
	for _, id := range query.IDs {
		if e := g.Inbound.ByID(id); e != nil {
			all[id] = e.Records(max(query.Limit, 0))
		}
	}
	return all
}
