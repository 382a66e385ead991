package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/sdk/client"
)

const (
	growthStep    = 3 // nodes
	growthTimeout = 5 * time.Minute
)

// scaleCluster is a cluster of scaleCmd.
type scaleCluster struct {
	nodes          *child.Cluster
	founders, size int
	perNode        int // open partitions; 0: the cluster decides
	open, closed   int // partitions after the last growth
}

// plan returns the clusters to compare, with their data below dir. They have no nodes yet.
func (c *scaleCmd) plan(dir string) (all []*scaleCluster) {
	add := func(founders, size int) {
		for _, perNode := range c.PerNode {
			nodes := &child.Cluster{Dir: filepath.Join(dir, strconv.Itoa(len(all))), Program: c.Program, Delay: c.Delay}
			all = append(all, &scaleCluster{nodes: nodes, founders: founders, size: size, perNode: perNode})
		}
	}

	for _, size := range c.New {
		add(size, size)
	}
	for _, size := range c.Nodes {
		add(min(size, growthStep), size)
	}

	all[len(all)-1].nodes.Flags = bench.DebugFlags(c.DebugAddr)
	return all
}

func (s *scaleCluster) String() string {
	history := "new"
	if s.size > s.founders {
		history = "grown"
	}
	return fmt.Sprintf("%s, %d open and %d closed partitions", history, s.open, s.closed)
}

// build starts the founders, adds the other nodes in steps, and publishes orders after each step. A new cluster takes
// the same steps without adding nodes, so that it holds as many orders as a grown one.
func (s *scaleCluster) build(ctx context.Context, orders int) error {
	if err := s.nodes.Bootstrap(ctx, s.founders); err != nil {
		return err
	}

	for size := 0; size < s.size; {
		size = min(size+growthStep, s.size)
		if err := s.grow(ctx, size); err != nil {
			return fmt.Errorf("wait for %d nodes to have equal shares (%v): %w", len(s.nodes.Nodes), s, err)
		}

		flags := []string{"--data=orders", fmt.Sprint("--events=", orders), fmt.Sprint("--seed=", size)}
		if _, err := bench.Publish(ctx, s.nodes.Nodes, 2, 100, flags...); err != nil {
			return err
		}
	}
	return nil
}

// grow adds nodes up to a size, and waits until all have their share of the open partitions.
func (s *scaleCluster) grow(ctx context.Context, size int) error {
	ctx, cancel := context.WithTimeout(ctx, growthTimeout)
	defer cancel()

	for len(s.nodes.Nodes) < size {
		if err := s.nodes.Add(ctx); err != nil {
			return err
		}
	}

	for {
		if done, err := s.hasGrown(ctx); done || err != nil {
			return err
		}
		if !sleep.For(ctx, time.Second) {
			return ctx.Err()
		}
	}
}

// hasGrown reports whether all nodes have their share and nothing moves. Once all nodes are ready, it asks for the
// chosen number of partitions. The cluster waits longer with a set of its own, so each step closes only one set.
func (s *scaleCluster) hasGrown(ctx context.Context) (bool, error) {
	api := s.nodes.Nodes[0].Client()
	size := len(s.nodes.Nodes)

	now, err := api.GetCluster(ctx)
	if err != nil {
		return false, err
	}
	if len(now.Nodes) < size || slices.ContainsFunc(now.Nodes, func(n client.Node) bool { return n.Status != "ready" }) {
		return false, nil
	}

	s.open = 0
	leaders := map[string]bool{}
	for _, p := range now.Partitions {
		if p.State == "open" {
			s.open++
			leaders[p.Leader] = true
		}
	}
	s.closed = len(now.Partitions) - s.open

	if chosen := s.perNode * size; chosen > 0 && s.open != chosen {
		_, err := api.Repartition(ctx, chosen)
		return false, err
	}
	return len(leaders) == size && s.open%size == 0 && bench.Settled(now), nil
}
