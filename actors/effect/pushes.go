package effect

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"sojourn/actors/internal/record"
	"sojourn/actors/node"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// PushWebhookName is the name of the webhook through which a realm delivers push notifications to
// phones.
const PushWebhookName = "push"

const (
	// responseRetention is how long a push message stays stored after it expires, so that the login
	// can still read a response that arrived in time.
	responseRetention = 5 * time.Minute
	// This rate limit protects against push bombing (MFA fatigue): a user receives at most
	// maxUnapprovedPushes notifications per unapprovedPushWindow, unless the user approves one.
	maxUnapprovedPushes  = 10
	unapprovedPushWindow = 5 * time.Minute
	// maxConcurrentSends limits how many push notifications one member may be sending to gateways
	// at the same time. Further notifications fail immediately.
	maxConcurrentSends = 128
	// maxRetiredAddresses limits how many of a phone's former push device tokens are remembered.
	// The list serves to reject a replayed request that would switch the phone back to an old
	// token.
	maxRetiredAddresses = 100
	// retiredAddressLifetime is how long a phone's former push device tokens are remembered after
	// its last token change, to reject replays of old token changes.
	retiredAddressLifetime = 5 * 365 * 24 * time.Hour
)

// PushesConfig holds the dependencies of Pushes.
type PushesConfig struct {
	// Tokens stores the push messages, encrypted with a key that is derived from Key.
	Tokens TokenStore
	Key    []byte
	Users  identity.Repository
	// Gateway sends a push notification by calling the realm's webhook of the given name with
	// values. It has a timeout and does not retry.
	Gateway func(ctx context.Context, r realm.Name, webhook string, values map[string]string) error
	// BaseURL returns the public URL of this server, including its path, to which phones send their
	// responses.
	BaseURL func() string
	Now     func() time.Time
	Rand    io.Reader
}

// Pushes manages push authentication and registration messages. They are kept in the replicated
// store, so one member can send a message, a second can receive the phone's response, and a third
// can continue the login. Pushes is safe for concurrent use.
type Pushes struct {
	config  PushesConfig
	sealer  *record.Sealer
	sending atomic.Int32
}

// NewPushes returns a Pushes that encrypts its stored messages with a key derived from c.Key.
func NewPushes(c PushesConfig) (*Pushes, error) {
	sealer, err := record.NewSealer(c.Key, c.Rand)
	return &Pushes{config: c, sealer: sealer}, err
}

// signMessageID returns a push message ID in PingAM's format, with the last six bytes of id
// replaced by an HMAC of the first ten. The HMAC lets a member reject forged IDs without the store
// write that would be needed to prove that a message does not exist.
func (p *Pushes) signMessageID(id uuid.UUID, isRegistration bool) string {
	mac := hmac.New(sha256.New, p.config.Key)
	mac.Write(append([]byte("push\x00"), id[:10]...))
	copy(id[10:], mac.Sum(nil))
	if isRegistration {
		return "REGISTER:" + id.String()
	}
	return "AUTHENTICATE:" + id.String()
}

// pushTokenID returns the store key of a realm's push record with the given name, such as a message
// ID.
func pushTokenID(r realm.Name, name string) token.ID {
	sum := sha256.Sum256([]byte(string(r.Key()) + "\x00" + name))
	return token.ID(sum[:16])
}

// createAndSend stores a push message and sends it to the user's phone, subject to a rate limit. A
// message that registers a phone is only stored. The message ID is derived from inv, so a retried
// step reuses the stored message.
func (p *Pushes) createAndSend(ctx context.Context, inv Invocation, r realm.Name, m factor.PushMessage) (node.PushResult, error) {
	if p == nil {
		return node.PushResult{ErrorMessage: "push notifications are not available"}, nil
	}
	m.ID = p.signMessageID(uuid.UUID(inv.idempotencyKey("push", identity.Key(m.User))), m.IsRegistration)
	if !m.IsRegistration {
		if allowed, err := p.allowPush(ctx, r, m); err != nil || !allowed {
			return node.PushResult{ErrorMessage: fmt.Sprintf("rate limit reached: the user approved none of %d push notifications within %v", maxUnapprovedPushes, unapprovedPushWindow)}, err
		}
	}
	stored, _, err := p.putMessage(ctx, r, m, 0)
	if err == nil {
		m, err = p.openMessage(stored)
	}
	if err != nil {
		return node.PushResult{}, err
	}
	pushed := node.PushResult{Message: m, Endpoint: p.config.BaseURL() + "/json/realms/root" + strings.ReplaceAll(strings.TrimSuffix(string(r), "/"), "/", "/realms/") + "/push/sns/message"}
	if !m.IsRegistration && m.ResponseHash == "" {
		pushed.ErrorMessage = p.sendToGateway(ctx, r, m)
	}
	if ctx.Err() != nil {
		return node.PushResult{}, unavailable.FromContextError(context.Cause(ctx))
	}
	return pushed, nil
}

// sendToGateway delivers a push message through the realm's webhook and returns a description of
// the failure, or "". It is synchronous, because a crash would lose a queued message and leave the
// login waiting.
func (p *Pushes) sendToGateway(ctx context.Context, r realm.Name, m factor.PushMessage) (failure string) {
	defer p.sending.Add(-1)
	if p.sending.Add(1) > maxConcurrentSends {
		return fmt.Sprintf("%d push notifications are already waiting for the gateway", maxConcurrentSends)
	}
	err := p.config.Gateway(ctx, r, PushWebhookName, map[string]string{
		"id": m.ID, "message": m.SignedToken, "text": m.Text, "user": m.User,
		"to": m.Device.ExtraField(factor.FieldPushAddress), "service": m.Device.ExtraField(factor.FieldService), "endpoint": m.Device.ExtraField(factor.FieldEndpoint),
	})
	switch {
	case errors.Is(err, realm.ErrNoDocument):
		return fmt.Sprintf("the realm has no webhook %q to deliver push notifications: create it", PushWebhookName)
	case err != nil:
		return fmt.Sprintf("the webhook %q: %v", PushWebhookName, err)
	}
	return ""
}

// unapprovedCounter counts the push notifications sent to a user since the last approval. Last is
// the ID of the newest message, so that a retry is not counted twice.
type unapprovedCounter struct {
	Count int    `json:"count"`
	Last  string `json:"last,omitempty"`
}

// allowPush counts a push notification against the user's rate limit and reports whether it may be
// sent. A retry of the latest message is allowed and not counted again.
func (p *Pushes) allowPush(ctx context.Context, r realm.Name, m factor.PushMessage) (allowed bool, err error) {
	err = p.updateUnapprovedCounter(ctx, r, m.User, func(old unapprovedCounter) unapprovedCounter {
		if allowed = old.Last == m.ID || old.Count < maxUnapprovedPushes; !allowed || old.Last == m.ID {
			return old
		}
		return unapprovedCounter{old.Count + 1, m.ID}
	})
	return allowed, err
}

// updateUnapprovedCounter applies update to a user's count of unapproved notifications in a
// compare-and-set loop. The counter expires unapprovedPushWindow after its first notification.
func (p *Pushes) updateUnapprovedCounter(ctx context.Context, r realm.Name, user string, update func(unapprovedCounter) unapprovedCounter) error {
	id := pushTokenID(r, "user "+identity.Key(user))
	for range maxCASAttempts {
		old, now := unapprovedCounter{}, p.config.Now()
		stored, err := p.config.Tokens.LatestToken(ctx, token.Push, id)
		if err == nil {
			err = json.Unmarshal(stored.Body, &old)
		}
		if err != nil && !errors.Is(err, token.ErrNotFound) {
			return err
		}
		updated := update(old)
		if updated == old {
			return nil
		}
		if old.Count == 0 {
			stored.Expires = now.Add(unapprovedPushWindow)
		}
		body, err := json.Marshal(updated)
		if err != nil {
			return err
		}
		_, won, err := p.config.Tokens.PutToken(ctx, token.Put{Kind: token.Push, ID: id, Seq: stored.Seq, Expires: stored.Expires, Body: body})
		if won || err != nil && !errors.Is(err, token.ErrNotFound) {
			return err
		}
	}
	return newContentionError("the user's push notification count")
}

// putMessage encrypts a push message and writes it with a compare-and-set on seq. It returns the
// token that is stored afterwards, and whether this write won.
func (p *Pushes) putMessage(ctx context.Context, r realm.Name, m factor.PushMessage, seq uint64) (stored token.Token, won bool, err error) {
	id := pushTokenID(r, m.ID)
	body, err := json.Marshal(m)
	if err == nil {
		body, err = p.sealer.Seal(token.Push, id, body)
	}
	if err != nil {
		return stored, false, fmt.Errorf("encode a push message: %w", err)
	}
	return p.config.Tokens.PutToken(ctx, token.Put{Kind: token.Push, ID: id, Seq: seq, Expires: m.Until.Add(responseRetention), Body: body})
}

// openMessage decrypts and decodes a stored push message.
func (p *Pushes) openMessage(t token.Token) (m factor.PushMessage, err error) {
	body, err := p.sealer.Open(t)
	if err == nil {
		err = json.Unmarshal(body, &m)
	}
	if err != nil {
		return m, fmt.Errorf("decode a push message: %w", err)
	}
	return m, nil
}

// findMessage returns the stored push message with the requested ID, or an empty result if there is
// none. The message may be slightly stale unless f requests the latest state.
func (p *Pushes) findMessage(ctx context.Context, r realm.Name, f node.FindPush) (found node.PushResult, err error) {
	if p == nil {
		return found, nil
	}
	var stored token.Token
	if f.Linearizable {
		stored, err = p.config.Tokens.LatestToken(ctx, token.Push, pushTokenID(r, f.ID))
	} else {
		stored, err = p.config.Tokens.Token(ctx, token.Push, pushTokenID(r, f.ID), 0)
	}
	if errors.Is(err, token.ErrNotFound) {
		return found, nil
	}
	if err == nil {
		found.Message, err = p.openMessage(stored)
	}
	return found, err
}

// HandleResponse verifies and records a phone's signed response to the push message id. Only the
// first response counts, on whichever member it arrives. It returns factor.ErrNoPendingPush or
// factor.ErrWrongNumber if the response is rejected; after any other error, the result is unknown.
func (p *Pushes) HandleResponse(ctx context.Context, r realm.Name, isRegistration bool, id, signed string) error {
	_, rawID, _ := strings.Cut(id, ":")
	if parsed, err := uuid.Parse(rawID); err != nil || !hmac.Equal([]byte(p.signMessageID(parsed, isRegistration)), []byte(id)) {
		return factor.ErrNoPendingPush
	}
	stored, err := p.config.Tokens.Token(ctx, token.Push, pushTokenID(r, id), 0)
	for won := false; err == nil; {
		var old factor.PushMessage
		if old, err = p.openMessage(stored); err != nil {
			break
		}
		updated, rejection := old.ApplyResponse(signed, p.config.Now())
		if updated.ResponseHash != old.ResponseHash {
			if stored, won, err = p.putMessage(ctx, r, updated, stored.Seq); !won {
				continue // another response was stored first, so check against that
			}
		}
		if won && updated.Approved && !isRegistration {
			_ = p.updateUnapprovedCounter(ctx, r, updated.User, func(unapprovedCounter) unapprovedCounter { return unapprovedCounter{} }) // if the reset fails, the counter expires by itself
		}
		return rejection
	}
	if errors.Is(err, token.ErrNotFound) {
		return factor.ErrNoPendingPush
	}
	return err
}

// UpdateDeviceToken stores the new push device token that a user's phone has sent in a signed
// refresh message. It returns factor.ErrNoPendingPush if the message is rejected.
func (p *Pushes) UpdateDeviceToken(ctx context.Context, r realm.Name, username, mechanism, signed string) error {
	for range maxCASAttempts {
		user, err := p.config.Users.Lookup(ctx, r, username)
		if errors.Is(err, identity.ErrNotFound) || err == nil && !slices.Contains(factor.DeviceIDs(user, factor.Push), mechanism) { // the user may have been renamed
			user, err = p.config.Users.Search(ctx, r, factor.AttributeFormerNames, factor.FormerNameValue(mechanism, username))
		}
		if err != nil && !errors.Is(err, identity.ErrNotFound) && !errors.Is(err, identity.ErrAmbiguous) {
			return err
		}
		before, phone, err := factor.VerifyPushRefresh(factor.Devices(user, factor.Push), mechanism, signed)
		if err != nil || phone.HashPushAddress() == before.HashPushAddress() {
			return err
		}
		if err := p.retireAddress(ctx, r, before, phone); err != nil {
			return err
		}
		change, err := phone.StoreChange(user, factor.Push, p.config.Now())
		if err == nil {
			_, err = p.config.Users.Update(ctx, r, user.Name, change)
		}
		if !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return newContentionError("a user")
}

// retireAddress adds a phone's old push device token (in before) to its list of former tokens. It
// returns factor.ErrNoPendingPush if the new token (in after) is already on that list. That is the
// only way to detect a replayed token update, which has no nonce or timestamp. The list is not
// stored with the device, because a PingAM server that shares the LDAP directory rejects devices
// with unknown fields.
func (p *Pushes) retireAddress(ctx context.Context, r realm.Name, before, after factor.Device) error {
	id := pushTokenID(r, "retired addresses "+before.UUID+" "+before.ExtraField(factor.FieldMechanismID))
	for range maxCASAttempts {
		stored, err := p.config.Tokens.LatestToken(ctx, token.Push, id)
		if err != nil && !errors.Is(err, token.ErrNotFound) {
			return err
		}
		retired := strings.Fields(string(stored.Body))
		if slices.Contains(retired, after.HashPushAddress()) {
			return factor.ErrNoPendingPush
		}
		if slices.Contains(retired, before.HashPushAddress()) { // an earlier attempt failed to update the user
			return nil
		}
		retired = append(retired[max(0, len(retired)+1-maxRetiredAddresses):], before.HashPushAddress())
		_, won, err := p.config.Tokens.PutToken(ctx, token.Put{
			Kind: token.Push, ID: id, Seq: stored.Seq, Expires: p.config.Now().Add(retiredAddressLifetime), Body: []byte(strings.Join(retired, " ")),
		})
		if won || err != nil && !errors.Is(err, token.ErrNotFound) {
			return err
		}
	}
	return newContentionError("the former device tokens of a phone")
}
