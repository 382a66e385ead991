package catalogue

// RemovedType is a system event of 0.6.0 and older. Stored webhooks and configuration files may still name it.
const RemovedType = "webhook.disabled"

// RemovedTypeAdvice is the rest of a sentence that begins with RemovedType.
const RemovedTypeAdvice = "is no longer raised, because edgerelay switches no webhook off; " +
	"subscribe to webhook.failing or delivery.needs_attention instead"
