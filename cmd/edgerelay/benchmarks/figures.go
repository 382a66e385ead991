package main

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
)

// figure is a column in a comparison of contenders.
type figure struct {
	name, format string
	of           func(*bench.ResultRow) float64
}

var (
	deliveredPerS  = figure{"delivered/s", "%.0f", func(r *bench.ResultRow) float64 { return r.DeliveredPerS }}
	cpuPerDelivery = figure{"node CPU per delivery", "%.1f µs", func(r *bench.ResultRow) float64 { return r.CPUPerDeliveryUS }}
	coresPerNode   = figure{"cores used by a node", "%.3f", func(r *bench.ResultRow) float64 { return r.CoresPerNode }}
	bytesWritten   = figure{"written per delivery", "%.0f B", func(r *bench.ResultRow) float64 { return r.BytesPerDelivery }}
	nodeRSS        = figure{"RSS of a node", "%.0f MB", func(r *bench.ResultRow) float64 { return r.RSSMB }}
	answerP50      = figure{"202 p50", "%.1f ms", func(r *bench.ResultRow) float64 { return r.AnswerP50MS }}
	answerP99      = figure{"202 p99", "%.1f ms", func(r *bench.ResultRow) float64 { return r.AnswerP99MS }}
	deliveryP50    = figure{"delivery p50", "%.1f ms", func(r *bench.ResultRow) float64 { return r.Open.P50MS }}
	deliveryP99    = figure{"p99", "%.1f ms", func(r *bench.ResultRow) float64 { return r.Open.P99MS }}
	machineP99     = figure{"p99 of the machine", "%.1f ms", func(r *bench.ResultRow) float64 { return r.Open.FloorMS }}
)

// values returns the figure of each round after the warm-up.
func (f figure) values(x *contender) (all []float64) {
	for _, row := range x.slices[1:] {
		all = append(all, f.of(&row))
	}
	return all
}

// ratios returns the figure of x divided by that of base in the same round. It skips rounds in which base has 0.
func (f figure) ratios(x, base *contender) (all []float64) {
	values := f.values(x)
	for i, divisor := range f.values(base) {
		if divisor > 0 {
			all = append(all, values[i]/divisor)
		}
	}
	return all
}

// printFigures prints a row for each contender, with the medians of its figures and of their ratios.
func printFigures(heading string, all []*contender, columns []figure, ratios func(figure, *contender) []float64) {
	fmt.Printf("| %s | nodes |", heading)
	for _, f := range columns {
		fmt.Printf(" %s |", f.name)
	}
	fmt.Println("\n| --- |" + strings.Repeat(" ---: |", 1+len(columns)))

	for _, x := range all {
		fmt.Printf("| %s | %d |", x.name, len(x.nodes.Nodes))
		for _, f := range columns {
			fmt.Printf(" "+f.format, median(f.values(x)))
			if byRound := ratios(f, x); len(byRound) > 0 {
				fmt.Printf(" (%.2f)", median(byRound))
			}
			fmt.Print(" |")
		}
		fmt.Println()
	}
}
