package replica

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// backlogsPerNode limits a node's reply, because a webhook can have thousands of groups. A group's sum lacks the nodes
// on which the group is not among the longest.
const backlogsPerNode = 50

// LongestBacklogs returns the n groups of a webhook with the most waiting deliveries in the cluster, the longest first.
// It leaves out nodes that don't answer quickly. The names can come from event data, so they must not be logged.
func (s *Service) LongestBacklogs(webhook uint32, n int) []relay.GroupBacklog {
	request := strconv.AppendUint(nil, uint64(webhook), 10)
	replies := peer.AskOthers[[]relay.GroupBacklog](s.Metadata.Peers, peer.MethodGroupBacklogs, request)
	replies = append(replies, new(s.backlogsHere(webhook)))

	waiting := map[string]int{}
	for _, reply := range replies {
		for _, group := range *reply {
			waiting[group.Name] += group.Waiting
		}
	}

	var sums []relay.GroupBacklog
	for name, sum := range waiting {
		sums = append(sums, relay.GroupBacklog{Name: name, Waiting: sum})
	}
	return longest(sums, n)
}

// backlogsHere returns this node's part of the sums. It is cut for this node too, so all nodes return the same sums.
func (s *Service) backlogsHere(webhook uint32) []relay.GroupBacklog {
	if s.consumers.GroupBacklogs == nil {
		return nil
	}
	return longest(s.consumers.GroupBacklogs(webhook), backlogsPerNode)
}

func (s *Service) serveGroupBacklogs() {
	answer := func(_ context.Context, _ string, request []byte) ([]byte, error) {
		webhook, err := strconv.ParseUint(string(request), 10, 32)
		if err != nil {
			return nil, err
		}
		return peer.JSON(s.backlogsHere(uint32(webhook)), nil)
	}
	s.Metadata.Peers.Handle(peer.MethodGroupBacklogs, answer)
}

// longest returns the n longest backlogs. Those of the same length are sorted by name.
func longest(groups []relay.GroupBacklog, n int) []relay.GroupBacklog {
	sorted := slices.SortedFunc(slices.Values(groups), func(a, b relay.GroupBacklog) int {
		return cmp.Or(cmp.Compare(b.Waiting, a.Waiting), strings.Compare(a.Name, b.Name))
	})
	return sorted[:min(len(sorted), n)]
}
