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

// PushGateway is the name of the webhook by which a realm's messages get to phones.
const PushGateway = "push"

const (
	// answerKept is for how long after its end a message tells a journey of an answer that came in time.
	answerKept = 5 * time.Minute
	// Strangers can have a journey ask somebody's phone, until its owner is tired of it and says yes. Of those that
	// nobody approves, a user gets so many within a time.
	maxUnapproved = 10
	unapprovedFor = 5 * time.Minute
	// maxSending bounds the steps of a member that wait for gateways.
	maxSending = 128
	// maxRetiredAddresses limits how many former device tokens of a phone are remembered.
	maxRetiredAddresses = 100
	// retiredAddressLifetime is how long they are remembered after the phone's last change.
	retiredAddressLifetime = 5 * 365 * 24 * time.Hour
)

// PushesConfig is what Pushes work with.
type PushesConfig struct {
	// Tokens keep the messages, sealed with a key that is made of Key.
	Tokens Tokens
	Key    []byte
	Users  identity.Repository
	// Gateway calls a webhook of a realm, once and for a bounded time.
	Gateway func(ctx context.Context, r realm.Name, webhook string, values map[string]string) error
	// Base is where phones reach this server, with its path.
	Base string
	Now  func() time.Time
	Rand io.Reader
}

// Pushes are the messages that wait for phones, in the replicated store: one member sends a message, any other takes its
// answer, and a third tells the journey. It is safe for concurrent use.
type Pushes struct {
	config  PushesConfig
	sealer  *record.Sealer
	sending atomic.Int32
}

// NewPushes makes Pushes.
func NewPushes(c PushesConfig) (*Pushes, error) {
	sealer, err := record.NewSealer(c.Key, c.Rand)
	return &Pushes{config: c, sealer: sealer}, err
}

// pushID names a message as AM does. Its last bytes sign the others: anybody may make one up, and to be sure that there is no
// such token costs a write.
func (p *Pushes) pushID(id uuid.UUID, registers bool) string {
	sum := hmac.New(sha256.New, p.config.Key)
	sum.Write(append([]byte("push\x00"), id[:10]...))
	copy(id[10:], sum.Sum(nil))
	if registers {
		return "REGISTER:" + id.String()
	}
	return "AUTHENTICATE:" + id.String()
}

func pushKey(r realm.Name, about string) token.ID {
	sum := sha256.Sum256([]byte(string(r.Key()) + "\x00" + about))
	return token.ID(sum[:16])
}

func (p *Pushes) push(ctx context.Context, once Once, r realm.Name, m factor.PushMessage) (node.PushResult, error) {
	if p == nil {
		return node.PushResult{Fault: "push notifications are not available"}, nil
	}
	m.ID = p.pushID(uuid.UUID(once.mark("push", identity.Key(m.User))), m.IsRegistration)
	if !m.IsRegistration {
		if may, err := p.mayAsk(ctx, r, m); err != nil || !may {
			return node.PushResult{Fault: fmt.Sprintf("rate limit reached: the user approved none of %d push notifications within %v", maxUnapproved, unapprovedFor)}, err
		}
	}
	now, _, err := p.put(ctx, r, m, 0)
	if err == nil {
		m, err = p.open(now)
	}
	if err != nil {
		return node.PushResult{}, err
	}
	pushed := node.PushResult{Message: m, Endpoint: p.config.Base + "/json/realms/root" + strings.ReplaceAll(strings.TrimSuffix(string(r), "/"), "/", "/realms/") + "/push/sns/message"}
	if !m.IsRegistration && m.ResponseHash == "" {
		pushed.Fault = p.send(ctx, r, m)
	}
	if ctx.Err() != nil {
		return node.PushResult{}, unavailable.FromContextError(context.Cause(ctx))
	}
	return pushed, nil
}

// send is within the step: a message that waited in memory would go with its member, and its journey wait in vain.
func (p *Pushes) send(ctx context.Context, r realm.Name, m factor.PushMessage) (fault string) {
	defer p.sending.Add(-1)
	if p.sending.Add(1) > maxSending {
		return fmt.Sprintf("%d push notifications are already waiting for the gateway", maxSending)
	}
	err := p.config.Gateway(ctx, r, PushGateway, map[string]string{
		"id": m.ID, "message": m.SignedToken, "text": m.Text, "user": m.User,
		"to": m.Device.ExtraField(factor.FieldPushAddress), "service": m.Device.ExtraField(factor.FieldService), "endpoint": m.Device.ExtraField(factor.FieldEndpoint),
	})
	switch {
	case errors.Is(err, realm.ErrNoDocument):
		return fmt.Sprintf("the realm has no webhook %q to deliver push notifications: create it", PushGateway)
	case err != nil:
		return fmt.Sprintf("the webhook %q: %v", PushGateway, err)
	}
	return ""
}

// unapproved counts the messages to a user since the last one that was approved. Last is the id of the newest.
type unapproved struct {
	Count int    `json:"count"`
	Last  string `json:"last,omitempty"`
}

// mayAsk counts a message, unless that would be one too many.
func (p *Pushes) mayAsk(ctx context.Context, r realm.Name, m factor.PushMessage) (may bool, err error) {
	err = p.count(ctx, r, m.User, func(was unapproved) unapproved {
		if may = was.Last == m.ID || was.Count < maxUnapproved; !may || was.Last == m.ID {
			return was
		}
		return unapproved{was.Count + 1, m.ID}
	})
	return may, err
}

func (p *Pushes) count(ctx context.Context, r realm.Name, user string, next func(unapproved) unapproved) error {
	id := pushKey(r, "user "+identity.Key(user))
	for range changeTries {
		was, now := unapproved{}, p.config.Now()
		stored, err := p.config.Tokens.LatestToken(ctx, token.Push, id)
		if err == nil {
			err = json.Unmarshal(stored.Body, &was)
		}
		if err != nil && !errors.Is(err, token.ErrNotFound) {
			return err
		}
		counted := next(was)
		if counted == was {
			return nil
		}
		if was.Count == 0 {
			stored.Expires = now.Add(unapprovedFor)
		}
		body, err := json.Marshal(counted)
		if err != nil {
			return err
		}
		_, won, err := p.config.Tokens.PutToken(ctx, token.Put{Kind: token.Push, ID: id, Seq: stored.Seq, Expires: stored.Expires, Body: body})
		if won || err != nil && !errors.Is(err, token.ErrNotFound) {
			return err
		}
	}
	return contended("the user's push notification count")
}

func (p *Pushes) put(ctx context.Context, r realm.Name, m factor.PushMessage, seq uint64) (now token.Token, won bool, err error) {
	id := pushKey(r, m.ID)
	body, err := json.Marshal(m)
	if err == nil {
		body, err = p.sealer.Seal(token.Push, id, body)
	}
	if err != nil {
		return now, false, fmt.Errorf("encode a push message: %w", err)
	}
	return p.config.Tokens.PutToken(ctx, token.Put{Kind: token.Push, ID: id, Seq: seq, Expires: m.Until.Add(answerKept), Body: body})
}

func (p *Pushes) open(t token.Token) (m factor.PushMessage, err error) {
	body, err := p.sealer.Open(t)
	if err == nil {
		err = json.Unmarshal(body, &m)
	}
	if err != nil {
		return m, fmt.Errorf("decode a push message: %w", err)
	}
	return m, nil
}

func (p *Pushes) find(ctx context.Context, r realm.Name, f node.FindPush) (found node.PushResult, err error) {
	if p == nil {
		return found, nil
	}
	var stored token.Token
	if f.Last {
		stored, err = p.config.Tokens.LatestToken(ctx, token.Push, pushKey(r, f.ID))
	} else {
		stored, err = p.config.Tokens.Token(ctx, token.Push, pushKey(r, f.ID), 0)
	}
	if errors.Is(err, token.ErrNotFound) {
		return found, nil
	}
	if err == nil {
		found.Message, err = p.open(stored)
	}
	return found, err
}

// Answer takes what a phone has signed for a message. Of all answers, at whichever members, one counts. The error is
// factor.ErrNotAsked, factor.ErrNumber, or means that nothing is known.
func (p *Pushes) Answer(ctx context.Context, r realm.Name, registers bool, id, signed string) error {
	_, text, _ := strings.Cut(id, ":")
	if parsed, err := uuid.Parse(text); err != nil || !hmac.Equal([]byte(p.pushID(parsed, registers)), []byte(id)) {
		return factor.ErrNoPendingPush
	}
	stored, err := p.config.Tokens.Token(ctx, token.Push, pushKey(r, id), 0)
	for won := false; err == nil; {
		var was factor.PushMessage
		if was, err = p.open(stored); err != nil {
			break
		}
		now, refused := was.ApplyResponse(signed, p.config.Now())
		if now.ResponseHash != was.ResponseHash {
			if stored, won, err = p.put(ctx, r, now, stored.Seq); !won {
				continue // another answer was faster
			}
		}
		if won && now.Approved && !registers {
			_ = p.count(ctx, r, now.User, func(unapproved) unapproved { return unapproved{} }) // else it runs out
		}
		return refused
	}
	if errors.Is(err, token.ErrNotFound) {
		return factor.ErrNoPendingPush
	}
	return err
}

// Move notes the new address that a user's phone has signed. Its errors are those of Answer.
func (p *Pushes) Move(ctx context.Context, r realm.Name, user, mechanism, signed string) error {
	for range changeTries {
		who, err := p.config.Users.Lookup(ctx, r, user)
		if err != nil && !errors.Is(err, identity.ErrNotFound) && !errors.Is(err, identity.ErrAmbiguous) {
			return err
		}
		before, phone, err := factor.VerifyPushRefresh(factor.Devices(who, factor.Push), mechanism, signed)
		if err != nil || phone.HashPushAddress() == before.HashPushAddress() {
			return err
		}
		if err := p.retireAddress(ctx, r, before, phone); err != nil {
			return err
		}
		change, err := phone.StoreChange(who, factor.Push, p.config.Now())
		if err == nil {
			_, err = p.config.Users.Update(ctx, r, who.Name, change)
		}
		if !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return contended("a user")
}

// retireAddress records the device token that a phone leaves, and returns factor.ErrNotAsked if
// it has left its new one before. A refresh message has no nonce and no timestamp, so this is
// how a replay shows. The list is not stored with the device, because an AM that shares the
// LDAP directory rejects devices with unknown fields.
func (p *Pushes) retireAddress(ctx context.Context, r realm.Name, before, after factor.Device) error {
	id := pushKey(r, "retired addresses "+before.UUID+" "+before.ExtraField(factor.FieldMechanismID))
	for range changeTries {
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
	return contended("the former device tokens of a phone")
}
