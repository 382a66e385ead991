package metastate

// The tables of the metadata group.
const (
	tableMeta           byte = 'M' // name of a single row, or nothing -> its value
	tableWebhook        byte = 'w' // tenant u32, ordinal u32 -> webhook
	tableUUID           byte = 'u' // tenant u32, uuid -> ordinal
	tableDeletedWebhook byte = 'x' // ordinal of a deleted webhook -> deleted at, uuid
	tableTenant         byte = 's' // ordinal -> tenant
	tableKey            byte = 'k' // id -> key
	tableAudit          byte = 'a' // number -> audit
	tableIdempotency    byte = 'i' // tenant u32, digest of an Idempotency-Key -> IdempotencyRecord
	tableClaimTime      byte = 'o' // unix ms, key in tableIdempotency -> nothing; finds old records

	tableRemains      byte = 'X' // tenant u32, uuid -> relay.DeletedWebhook
	tableRemainsOwner byte = 'O' // tenant u32, customer, NUL, lifetime in seconds u64, ordinal u32 -> deleted at, uuid

	tableEventType byte = 'y' // tenant u32, name -> event type
	tableInbound   byte = 'e' // tenant u32, name -> inbound endpoint

	tablePlugin byte = 'p' // tenant u32, name, NUL, version u32 -> plugin
	tableLast   byte = 'v' // tenant u32, name, NUL -> the last version number, also of a deleted version
	tableUse    byte = 'n' // tenant u32, name, NUL, kind, version u32, webhook u32 -> nothing
	tableChain  byte = 'c' // webhook u32, revision u32 -> chain
	tableModule byte = 'm' // SHA-256 -> module
	tableChunk  byte = 'b' // SHA-256, number u32 -> bytes

	tableJob     byte = 'j' // scope u32, number -> job; nothing -> the last job's number
	tableJobID   byte = 'z' // id -> scope u32, number
	tableOpenJob byte = 'g' // number -> scope u32, until every partition has finished its part

	tableLogin byte = 'l' // id -> loginRow

	tableAccessToken byte = 't' // tenant u32, id -> AccessToken
	tableTokenOwner  byte = 'T' // webhook u32 -> id of the AccessToken that it owns

	tableEndedSession byte = 'q' // id -> nothing

	tableNode byte = 'd' // id -> node

	tableOutageReport    byte = 'r' // webhook -> OutageReport
	tableDeletedFailures byte = 'f' // reason -> relay.DeletedFailures
	tableRefusedEvents   byte = 'R' // tenant u32, reason -> concern.RefusedEvents
	tableSilence         byte = 'S' // tenant u32, webhook u32, class, event type -> concern.Silence
)
