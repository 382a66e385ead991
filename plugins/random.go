package plugins

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"

	"github.com/omnisales/edgerelay/relay"
)

// random is the source of a call's random bytes. Its output reveals neither its seed nor its other output, so
// Math.random can share it with crypto.getRandomValues. It is seeded at its first use, because most calls need none.
type random struct {
	source rand.ChaCha8
	seeded bool
}

// randomSource returns the source of the call's random bytes, and notes that the result depends on it.
func (c *invocation) randomSource() *rand.ChaCha8 {
	c.usesWebhook = true
	if !c.random.seeded {
		c.random.source.Seed(c.randomSeed())
		c.random.seeded = true
	}
	return &c.random.source
}

// publicSeed starts the seeds that have no secret. Test cases of users contain the values that follow from it.
const publicSeed = "edgerelay plugin random v1\n"

// randomSeed returns the same seed for the same call of the same attempt, on every node that has the same secret.
func (c *invocation) randomSeed() [sha256.Size]byte {
	if c.in == nil { // the guest's initialization
		if c.host.options.Secret == nil {
			return sha256.Sum256([]byte(publicSeed))
		}
		return c.host.secretSeed("init %s", c.owner)
	}

	if !c.run.isDelivery || c.host.options.Secret == nil {
		return sha256.Sum256([]byte(publicSeed + c.in.EventID + "\n" + c.in.WebhookID))
	}

	// Each entry of a chain has its own values, so that one plugin's visible id is not another one's token.
	plugin := c.link.Plugin
	call := fmt.Sprintf("call %d %q %q %q %d",
		plugin.Tenant, c.in.WebhookID, c.in.EventID, plugin.Name, countUses(c.run.earlier, plugin.Name))

	// If a sender repeats a request, an inbound plugin must give the same ids, or the events would be stored twice.
	if !plugin.AttemptClock || c.in.Inbound {
		return c.host.secretSeed("%s", call)
	}

	// The attempt log has this time, so it can repeat the call.
	return c.host.secretSeed("%s at %d", call, c.readAttemptAt())
}

// secretSeed returns a seed for a purpose that nobody can compute without the secret.
func (h *Host) secretSeed(purpose string, args ...any) [sha256.Size]byte {
	mac := hmac.New(sha256.New, h.options.Secret())
	fmt.Fprintf(mac, purpose, args...)
	return [sha256.Size]byte(mac.Sum(nil))
}

// countUses returns how many entries of a chain name a plugin. Unlike a position, this number stays the same when other
// plugins are added or removed between two attempts.
func countUses(chain []relay.ResolvedPlugin, name string) (n int) {
	for _, link := range chain {
		if link.Plugin.Name == name {
			n++
		}
	}
	return n
}
