package dynamic

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// Rate limits on client registrations, per IP address and per realm. Each cluster member accepts an
// initial burst, and then one more registration per interval.
const (
	sourceBurst, sourceInterval = 30, 2 * time.Second
	realmBurst, realmInterval   = 200, 100 * time.Millisecond
)

// unusedLifetime is how long a client is retained if it never gets tokens.
const unusedLifetime = 24 * time.Hour

// maxEvictionsPerWrite keeps a registration and its evictions within one log entry. Further
// evictions are left to the next registration.
const maxEvictionsPerWrite = 500

// RateLimitError reports a registration that exceeds a rate limit.
type RateLimitError struct{ RetryAfter time.Duration }

func (*RateLimitError) Error() string { return "Too many client registrations: try again later" }

// Response is the response to a successful registration (RFC 7591 section 3.2.1).
type Response struct {
	Metadata

	IssuedAt int64  `json:"client_id_issued_at"`
	Secret   string `json:"client_secret,omitempty"`
	// SecretExpiresAt is nil without a secret, and otherwise points to 0, which means never.
	SecretExpiresAt *int64 `json:"client_secret_expires_at,omitempty"`
}

// Register stores a new client with the metadata in body. source is the rate limit key of the
// caller's IP address. The error is a *MetadataError or a *RateLimitError if the request is refused.
func (reg *Registry) Register(ctx context.Context, r realm.Name, policy *realm.DynamicClientPolicy, source string, body []byte) (Response, error) {
	if policy.RequireSoftwareStatement {
		return Response{}, &MetadataError{"unapproved_software_statement", "The realm requires software statements, which this server does not support: reset dynamicClientRegistrationSoftwareStatementRequired"}
	}
	m, err := parseMetadata(body, authBasic)
	if err != nil {
		return Response{}, err
	}
	now := reg.config.Now().UTC()
	if err := reg.checkRate(r, source, now); err != nil {
		return Response{}, err
	}
	stored := realm.Registration{
		ID: realm.RegistrationIDPrefix + rand.Text(), Name: m.Name, RedirectURIs: m.RedirectURIs, GrantTypes: m.GrantTypes,
		DefaultScopes: filterScopes(policy, strings.Fields(m.Scope)), Source: source, Created: now.Truncate(time.Second), Expires: now.Add(unusedLifetime),
	}
	m.ClientID, m.Scope = stored.ID, strings.Join(stored.DefaultScopes, " ")
	response := Response{Metadata: m, IssuedAt: now.Unix()}
	if m.AuthMethod != authNone {
		var salt [16]byte
		_, _ = rand.Read(salt[:]) // crypto/rand.Read never fails
		response.Secret, response.SecretExpiresAt = rand.Text(), new(int64)
		if stored.Secret, err = realm.HashClientSecret(response.Secret, salt); err != nil {
			return Response{}, err
		}
	}
	return response, reg.add(ctx, r, stored, policy.MaxClients)
}

// checkRate counts a registration against the rate limits. An IP address (source) that exceeds its own
// limit does not use up the realm's limit.
func (reg *Registry) checkRate(r realm.Name, source string, now time.Time) error {
	if attempt := reg.bySource.Try(source, sourceBurst, now); !attempt.Allowed {
		return &RateLimitError{attempt.RetryAfter}
	}
	if attempt := reg.byRealm.Try(r, realmBurst, now); !attempt.Allowed {
		return &RateLimitError{attempt.RetryAfter}
	}
	return nil
}

// add stores a new registration, and in the same write deletes those that make room for it. Cluster
// members that add a registration at the same moment can each exceed the limit by one, which the next
// registration corrects.
func (reg *Registry) add(ctx context.Context, r realm.Name, added realm.Registration, limit int) error {
	d, err := encodeRegistration(r, added)
	if err != nil {
		return err
	}
	select {
	case reg.writeLock <- struct{}{}:
		defer func() { <-reg.writeLock }()
	case <-ctx.Done():
		return unavailable.FromContextError(context.Cause(ctx))
	}
	documents, err := reg.config.Store.Documents(ctx, realm.KindRegistration, r)
	if err != nil {
		return err
	}
	stored := make([]realm.Registration, len(documents))
	for i, d := range documents {
		stored[i], _ = realm.DecodeRegistration(d) // an invalid record counts as expired
	}
	evict, ok := planEviction(stored, limit, reg.config.Now())
	if !ok {
		return &unavailable.Error{
			Reason: fmt.Sprintf("the realm has reached its limit of %d self-registered clients: remove some, or raise dynamicClientLimit", limit), RetryAfter: time.Minute,
		}
	}
	writes := []realm.DocumentWrite{{Document: d}}
	for _, old := range evict[:min(len(evict), maxEvictionsPerWrite)] {
		writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindRegistration, Realm: r, ID: old.ID}, Delete: true})
	}
	_, err = reg.config.Store.WriteDocuments(ctx, writes)
	return err
}
