package bench

// HiddenCommands has the benchmarks that `edgerelay --help` doesn't list, and the processes that benchmarks start.
type HiddenCommands struct {
	BenchLists   listsCmd   `cmd:"" hidden:"" help:"Measure the API's lists with much data stored."`
	BenchBeside  besideCmd  `cmd:"" hidden:"" help:"Measure healthy webhooks next to failing ones."`
	BenchImport  importCmd  `cmd:"" hidden:"" help:"Measure the delay of orders during a catalogue import."`
	BenchMany    manyCmd    `cmd:"" hidden:"" help:"Measure a node with many webhooks."`
	BenchScale   scaleCmd   `cmd:"" hidden:"" help:"Measure how throughput grows with the number of nodes."`
	BenchJoin    joinCmd    `cmd:"" hidden:"" help:"Measure publishing while a node joins."`
	BenchCompare compareCmd `cmd:"" hidden:"" help:"Compare builds of edgerelay that take turns."`
	BenchFilled  filledCmd  `cmd:"" hidden:"" help:"Compare a node that has many events with a new one."`
	BenchSoak    soakCmd    `cmd:"" hidden:"" help:"Measure memory and disk under load for a long time."`
	BenchStreams streamsCmd `cmd:"" hidden:""`

	BenchReceiver receiverCmd `cmd:"" hidden:""`
	BenchLoad     loadCmd     `cmd:"" hidden:""`
	BenchListen   listenCmd   `cmd:"" hidden:""`
	BenchStill    stallCmd    `cmd:"" hidden:""`
}
