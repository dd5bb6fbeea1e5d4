package outbox

import (
	"strings"
	"time"

	"sojourn/internal/mail"
	"sojourn/internal/ratelimit"
)

// journeyBudget limits the messages of journeys, so that visitors can neither flood a mailbox nor use up the
// messages that its owner needs. The limiters are separate so that filling one does not affect another.
type journeyBudget struct {
	byAccount   *ratelimit.Limiter[string] // messages to an authenticated user
	byRecipient *ratelimit.Limiter[string] // all others
	byClient    *ratelimit.Limiter[string] // one IP address's share of byRecipient
}

func newJourneyBudget(refill ratelimit.Refill) journeyBudget {
	return journeyBudget{
		byAccount:   ratelimit.New[string](maxRecipients, refill),
		byRecipient: ratelimit.New[string](maxRecipients, refill),
		byClient:    ratelimit.New[string](maxRecipients, refill),
	}
}

// spend counts m, and reports whether it is within the hourly limit. One IP address must leave a third of a
// recipient's limit to others.
func (b journeyBudget) spend(m mail.Message, limit int, now time.Time) bool {
	if m.Account != "" {
		return b.byAccount.Try(m.Account, limit, now).Allowed
	}
	recipient := recipientKey(m.To)
	if m.Client != "" && !b.byClient.Try(m.Client+" "+recipient, limit-limit/3, now).Allowed {
		return false
	}
	return b.byRecipient.Try(recipient, limit, now).Allowed
}

// recipientKey returns the rate limit key for an address: the lowercase address without a "+tag"
// suffix. For example, Ann+shop@example.com becomes ann@example.com.
func recipientKey(address string) string {
	at := strings.LastIndexByte(address, '@')
	name, _, _ := strings.Cut(address[:max(at, 0)], "+")
	return strings.ToLower(name + address[max(at, 0):])
}
