package admin

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"time"

	"sojourn/http/api"
	"sojourn/internal/ratelimit"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// webhookTestsPerHour applies to each caller and member. A test can send a text message, which costs money.
const webhookTestsPerHour = 30

// webhookTestOperation returns the operation that calls a stored webhook once, with sample values.
func (c Config) webhookTestOperation() api.Operation {
	limiter := ratelimit.New[string](maxTestSenders, ratelimit.Refill{Attempts: webhookTestsPerHour, Interval: time.Hour})
	return api.Operation{Method: "POST", Path: "webhooks/{id}", Action: "test", Run: func(r *api.Request) error {
		if !limiter.Try(r.CallerID, webhookTestsPerHour, r.Now).Allowed {
			return api.Error{
				Status: http.StatusTooManyRequests, RetryAfter: time.Hour,
				Message: fmt.Sprintf("No test was sent, because the limit is %d per hour: try again later", webhookTestsPerHour),
			}
		}
		err := c.CallWebhook(r.Context(), r.Realm, api.ResourceName(r), map[string]string{
			"WebhookEventType": "TEST", "id": rand.Text(), "to": r.HTTP.URL.Query().Get("to"), "subject": "Test", "text": "This is a test message.",
		})
		switch _, isUnavailable := errors.AsType[*unavailable.Error](err); {
		case isUnavailable, errors.Is(err, realm.ErrNoDocument):
			return err
		case err != nil:
			return api.Error{Status: http.StatusBadGateway, Message: fmt.Sprintf("The test has failed: %.500s", err.Error())}
		}
		return api.WriteSuccess(r)
	}}
}
