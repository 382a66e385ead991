package state

// Layout tells the storage how a partition uses its keys. It converts to cluster.Layout, which explains the fields.
// Every entry writes tableStatus, which follows tableBody.
var Layout = struct {
	Bulk, Lookups       byte
	CompressedLogFormat int
}{tableBody, tableID, Format9}

// AppendIDKeys appends the keys that applying a command will read to find duplicates.
func AppendIDKeys(keys [][]byte, command []byte) [][]byte {
	if kind, _, _ := readCommandHeader(command); kind != kindAccept {
		return keys
	}
	c, err := DecodeAccept(command)
	if err != nil {
		return keys // applying the command reports it
	}
	return append(keys, IDKeys(c.Events)...)
}

// IDKeys returns the keys that are read to find the duplicates among events.
func IDKeys(events []NewEvent) [][]byte {
	keys := make([][]byte, 0, len(events))
	for _, n := range events {
		keys = append(keys, keyID(n.Event.Store, n.Event.OrderingKey, n.Event.ID))
	}
	return keys
}
