package bench

// HiddenCommands has the processes that a benchmark starts beside the nodes.
type HiddenCommands struct {
	BenchReceiver receiverCmd `cmd:"" hidden:""`
	BenchLoad     loadCmd     `cmd:"" hidden:""`
	BenchStill    stallCmd    `cmd:"" hidden:""`
}
