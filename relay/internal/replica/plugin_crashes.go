package replica

import (
	"context"
	"strconv"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// CrashesElsewhere returns what the other nodes know about the crashes of a webhook's plugins. It leaves out nodes that
// don't answer quickly.
func (s *Service) CrashesElsewhere(webhook uint32) (all []relay.PluginCrashes) {
	request := strconv.AppendUint(nil, uint64(webhook), 10)
	for _, node := range peer.AskOthers[[]relay.PluginCrashes](s.Metadata.Peers, peer.MethodPluginCrashes, request) {
		if node != nil {
			all = append(all, *node...)
		}
	}
	return all
}

func (s *Service) servePluginCrashes(c Consumers) {
	s.Metadata.Peers.Handle(peer.MethodPluginCrashes, func(_ context.Context, _ string, request []byte) ([]byte, error) {
		webhook, err := strconv.ParseUint(string(request), 10, 32)
		if err != nil || c.PluginCrashes == nil {
			return nil, err
		}
		return peer.JSON(c.PluginCrashes(uint32(webhook)), nil)
	})
}
