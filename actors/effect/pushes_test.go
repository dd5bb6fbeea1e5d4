package effect

import (
	"context"
	"encoding/base64"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/factor/phonetest"
	"sojourn/internal/users/identity"
)

// pushFixture is a test fixture with a token store, a push gateway and a phone.
type pushFixture struct {
	*Pushes

	t     *testing.T
	store *fakeTokenStore
	phone phonetest.Phone
	sent  []map[string]string
}

func newPushing(t *testing.T) *pushFixture {
	t.Helper()
	p := &pushFixture{t: t, store: &fakeTokenStore{stored: map[token.ID]token.Token{}}, phone: phonetest.Phone{Mechanism: "m", Secret: []byte(strings.Repeat("p", 32))}}
	var err error
	p.Pushes, err = NewPushes(PushesConfig{Tokens: p.store, Key: []byte("key"), Now: time.Now, Rand: zeroReader{}, BaseURL: func() string { return "" }, Gateway: func(_ context.Context, _ realm.Name, _ string, values map[string]string) error {
		p.sent = append(p.sent, values)
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// ask sends a push message with the challenge, as the given step of a login.
func (p *pushFixture) ask(step uint32, challenge string) node.PushResult {
	m := factor.PushMessage{User: "ann", Challenge: []byte(challenge), Until: time.Now().Add(time.Hour)}
	m.Device.Secret = factor.Secret(base64.StdEncoding.EncodeToString(p.phone.Secret))
	m.SignedToken = p.phone.Sign(map[string]any{"u": "m", "c": base64.StdEncoding.EncodeToString(m.Challenge)})
	pushed, err := p.createAndSend(p.t.Context(), Invocation{Journey: journey.ID{1}, Step: step}, realm.Root, m)
	if err != nil {
		p.t.Fatal(err)
	}
	return pushed
}

func (p *pushFixture) says(in realm.Name, sent map[string]string, more map[string]any) error {
	post, err := p.phone.Respond(sent["id"], sent["message"], more)
	if err != nil {
		return err
	}
	return p.HandleResponse(p.t.Context(), in, false, post.MessageID, post.Token)
}

func TestRepeatedStepSendsTheSamePush(t *testing.T) {
	p := newPushing(t)
	if first, again := p.ask(1, "one"), p.ask(1, "two"); first.Message.ID != again.Message.ID || len(p.sent) != 2 || p.sent[0]["message"] != p.sent[1]["message"] {
		t.Errorf("sent %v, want the same message twice", p.sent)
	}
	for _, stored := range p.store.stored {
		if strings.Contains(string(stored.Body), base64.StdEncoding.EncodeToString(p.phone.Secret)) {
			t.Error("the store contains the phone's secret")
		}
	}
}

func TestOnlyOnePushResponseIsAccepted(t *testing.T) {
	p := newPushing(t)
	p.ask(1, "one")
	if err := p.says("/other", p.sent[0], nil); !errors.Is(err, factor.ErrNoPendingPush) {
		t.Errorf("response in another realm: got %v, want ErrNoPendingPush", err)
	}
	p.store.down = true
	if err := p.says(realm.Root, p.sent[0], nil); err == nil || errors.Is(err, factor.ErrNoPendingPush) {
		t.Errorf("store unavailable: got %v, want the store's error", err)
	}
	p.store.down = false
	var taken atomic.Int32
	var all sync.WaitGroup
	for i := range 20 {
		all.Go(func() {
			if p.says(realm.Root, p.sent[0], map[string]any{"n": i}) == nil {
				taken.Add(1)
			}
		})
	}
	if all.Wait(); taken.Load() != 1 {
		t.Errorf("%d responses were accepted, want 1", taken.Load())
	}
}

func TestUnapprovedPushesAreLimited(t *testing.T) {
	p := newPushing(t)
	for step := range uint32(2 * maxUnapprovedPushes) {
		p.ask(step, "c")
	}
	if len(p.sent) != maxUnapprovedPushes {
		t.Fatalf("%d push messages were sent, want maxUnapprovedPushes", len(p.sent))
	}
	if err := p.says(realm.Root, p.sent[0], nil); err != nil || p.ask(100, "c").ErrorMessage != "" {
		t.Errorf("after an approval: %v, %d sent", err, len(p.sent))
	}
}

// phoneOwner is a user store with one user.
type phoneOwner struct {
	identity.Repository

	who identity.Identity
}

func (o *phoneOwner) Lookup(context.Context, realm.Name, string) (identity.Identity, error) {
	return o.who, nil
}

func (o *phoneOwner) Update(_ context.Context, _ realm.Name, _ string, change identity.Change) (identity.Identity, error) {
	o.who.Attributes = change.(identity.CompareAndSet).Attributes
	return o.who, nil
}

// Replaying a refresh message cannot restore a phone's previous device token.
func TestRefreshCannotBeReplayed(t *testing.T) {
	p := newPushing(t)
	device := factor.Device{UUID: "1"}.WithExtraField(factor.FieldMechanismID, "m").WithExtraField(factor.FieldPushAddress, "first")
	device.Secret = factor.Secret(base64.StdEncoding.EncodeToString(p.phone.Secret))
	registered, err := device.StoreChange(identity.Identity{}, factor.Push, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	owner := &phoneOwner{who: identity.Identity{Name: "ann", Attributes: registered.Attributes}}
	p.config.Users = owner
	for i, step := range []struct {
		sent, stored string
		want         error
	}{
		{"second", "second", nil},
		{"second", "second", nil}, // a retry after a lost response
		{"third", "third", nil},
		{"second", "third", factor.ErrNoPendingPush},
		{"first", "third", factor.ErrNoPendingPush}, // as in its registration message
		{"fourth", "fourth", nil},
	} {
		err := p.UpdateDeviceToken(t.Context(), realm.Root, "ann", "m", p.phone.Sign(map[string]any{factor.FieldPushAddress: step.sent}))
		if stored := factor.Devices(owner.who, factor.Push)[0].ExtraField(factor.FieldPushAddress); !errors.Is(err, step.want) || stored != step.stored {
			t.Errorf("step %d: the device token is %q, the error %v", i, stored, err)
		}
	}
}
