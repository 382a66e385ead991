package state

// During a rolling upgrade, old nodes apply the commands that new nodes make. An old node stops at a kind of command
// that it does not know. It permanently drops a JSON field that it does not know. So everything that is added to a
// command or to a stored struct names the format that introduced it. A program proposes it only when every node of the
// cluster knows that format.
//
//   - A field: tag it `since:"5"` and omitempty. A command in which a user has set it is refused until all nodes
//     know format 5. If the gateway fills in the field by itself, tag it `since:"5,gateway"`: the field is then left
//     out of the command until all nodes know the format. A field that is in no command and no row is `since:"-"`.
//     This holds for binary commands too; there, a zero field must encode to the same bytes as before.
//   - A value of a field, such as a role: add it to the field's values tag with its format, as in
//     `values:"admin,read,audit:5"`. Values without a format came with the first one.
//   - A kind of command: add it at the end of the list in its machine's kinds.go, and to commands there. The tests
//     want a sample of it in formats() of format_test.go, and its struct in stored() of format_fields_test.go and in
//     testdata/fields.txt; the fields that a new struct begins with need no tag. The gateway proposes the command when
//     metadata.Group.FormatActive reports its format. Before, metadata.Group.CheckCommand refuses it.
//
// Format rises by one in the first release that adds anything. The nodes activate a format as soon as all of them know
// it. After that, no older node can join the cluster: see metastate.RaiseFormat.

// Format is the newest command format that this program can apply. Every node reports its own
// (relay.Node.CommandFormat).
const Format = Format12

// MinFormat is the format of the previous release. A node refuses connections with nodes of older formats, and raises
// older data to this format before it serves: see upgrade.go in replica/reconcile. So other code asks only about newer
// formats. The older ones remain in the tags and tables of stored data.
const MinFormat = Format11

const (
	// FirstFormat is the format of releases that did not report one.
	FirstFormat = 1
	// FormatPartitionSets introduced partition sets, and FormatDeleteReplayed the command
	// partitionstate.DeleteReplayed.
	FormatPartitionSets  = 3
	FormatDeleteReplayed = 4
	// Format5 introduced the check of fields and values, and the pause of all deliveries.
	Format5 = 5
	// Format6 introduced plugins in JavaScript, which refer to their engine, and the webhook of a plugin's trial.
	Format6 = 6
	// Format7 introduced customers and settings of tenants, automatic replays, summaries of failures, attempts that
	// share a row, and more settings of webhooks, such as auth and signature.
	Format7 = 7
	// Format8 introduced the number of replicas, repairs of partitions, the record of deleted failures,
	// partitionstate.EndWait, totals, the encryption of URLs and plugin configs, later imports of plugins, a webhook's
	// method and rules, and metastate.ConfirmBackup.
	Format8 = 8
	// Format9 introduced drained nodes, the retention of each node, the ids of the secret keys, the comparison of
	// replicas, references, the positions of webhooks, ended sessions, and inbound endpoints.
	Format9 = 9
	// Format10 introduced queries that run on the nodes of the partitions, access tokens that all nodes share, duplicate
	// checks by id in closed sets, the causes of drops, plugins of inbound endpoints, and compressed backups and
	// traffic.
	Format10 = 10
	// Format11 introduced deliveries for events on which a filter has failed, resends of waiting deliveries, leader
	// zones, the choice of signature headers, digests without SHA-256, the kept requests of inbound endpoints, and
	// plugins that read the ordering key, the customer and the channels.
	Format11 = 11
	// Format12 introduced failures that wait for an automatic resend, the newest state that a webhook has got, URLs
	// of RabbitMQ with a routing key or the default exchange, partitionstate.PreparedAccept with its packs, the method
	// GET, responses that become events, and delays.
	Format12 = 12
)

// Needs describes what a command requires of every node that applies it.
type Needs struct {
	Format int
	Field  string // the field that requires Format, if a user set it; for error messages
	Value  string // set if it is this value of the field that requires Format
}

// Add raises Format to at least format.
func (n *Needs) Add(format int, field string) {
	if format > n.Format {
		*n = Needs{Format: format, Field: field}
	}
}
