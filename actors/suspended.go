package actors

import (
	"context"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/replica"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// suspended is what the store has of a suspended journey, under a hash of the
// id that opens it, and sealed under that id: who has the store alone cannot go
// on with it, or read what it says. It is never changed. What came of it stands
// in the journey's own token, which follows Seq: whoever writes that has gone on
// with the journey, and nobody else can any more.
type suspendedState struct {
	Journey    journey.ID `json:"journey"`
	Realm      realm.Name `json:"realm"`
	IndexType  string     `json:"indexType,omitempty"`
	IndexValue string     `json:"indexValue,omitempty"`
	Started    time.Time  `json:"started"`
	Expires    time.Time  `json:"expires"` // the journey
	Until      time.Time  `json:"until"`   // what can be resumed
	// Seq and Index are of the journey's token as it was written when the journey
	// was suspended; zero when it waited elsewhere.
	Seq   uint64 `json:"seq,omitempty"`
	Index uint64 `json:"index,omitempty"`
	// Bound says that the cookie is needed which was set then.
	Bound bool `json:"bound,omitempty"`
	// Allowlisted says that its steps carry AM's whitelist-state.
	Allowlisted bool `json:"allowlisted,omitempty"`
	// State is as journey.State.Encode wrote it.
	State []byte `json:"state"`
}

// suspending makes ids of suspended journeys, which nobody can make who does not
// have the cluster's key.
type suspending struct{ key []byte }

func newSuspending(secret []byte) (suspending, error) {
	key, err := hkdf.Key(sha256.New, secret, nil, "sojourn: ids of suspended journeys", sha256.Size)
	return suspending{key}, err
}

// suspendedLen is how many bytes an id has: as many as make 27 characters.
const suspendedLen = 20

func (s suspending) mark(about string, parts ...[]byte) string {
	mac := hmac.New(sha256.New, s.key)
	mac.Write([]byte(about + "\x00"))
	for _, part := range parts {
		mac.Write(part)
	}
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:suspendedLen])
}

// Suspend implements journey.Suspending. The id is made, not drawn: a step that
// is run again, here or elsewhere, is suspended under the id that the first run
// has mailed.
func (all *Journeys) DeriveID(id journey.ID, step uint32, answers [16]byte) journey.SuspendedID {
	return journey.SuspendedID(all.suspending.mark("id", id[:], binary.BigEndian.AppendUint32(nil, step), answers[:]))
}

// tokenOf names the token of an id.
func tokenOf(id journey.SuspendedID) token.ID {
	sum := sha256.Sum256([]byte(id))
	return token.ID(sum[:16])
}

// proof is the cookie by which a browser shows that a journey was suspended in it.
func (s suspending) proof(id journey.SuspendedID) node.Cookie {
	return node.Cookie{
		Name: id.CookieName(), Value: s.mark("cookie", []byte(id)),
		SameSite: "lax", HTTPOnly: true,
	}
}

// suspends makes what came of a step a suspension: the client is shown what the
// node says, with the cookie that the realm may want.
func (j *Journey) suspends(at journey.Suspended) {
	if j.settings.ResumeInSameBrowser {
		cookie := j.all.suspending.proof(j.all.DeriveID(j.id, j.step, j.digest))
		cookie.Secure = j.settings.Deployment.Cookies.Secure
		cookie.MaxAge = max(time.Second, at.Until.Sub(j.env.Now)).Truncate(time.Second)
		at.Cookies = append(slices.Clip(at.Cookies), cookie)
		j.state.Asked.Cookies = at.Cookies
	}
	j.ask = &at.Ask
}

// storeSuspended stores a journey that its record says is suspended. It is done before
// anybody is told, and again by whoever tells it again: it makes no difference.
func (j *Journey) storeSuspended(ctx context.Context, b *record.Status) error {
	if j.all.config.Stored == nil {
		return errNoStore
	}
	state, err := b.Waiting()
	if err != nil {
		return err
	}
	if state.Suspended == nil || !j.all.config.Now().Before(state.Suspended.Until) {
		return nil // nobody could resume it
	}
	if err := mayWait(ctx); err != nil {
		return err
	}
	id := j.all.DeriveID(j.id, b.Step-1, b.Digest)
	kept := suspendedState{
		Journey: j.id, Realm: j.ref.Realm, IndexType: j.ref.IndexType, IndexValue: j.ref.IndexValue,
		Started: state.Started, Expires: b.Expires, Until: state.Suspended.Until,
		Bound: j.settings.ResumeInSameBrowser, Allowlisted: j.ref.Allowlist != [16]byte{}, State: b.State,
	}
	if j.version != nil {
		kept.Seq, kept.Index = j.version.Seq, j.version.Index
	}
	plain, err := json.Marshal(kept)
	if err != nil {
		return fmt.Errorf("encode a suspended login: %w", err)
	}
	p := token.Put{Kind: token.Suspended, ID: tokenOf(id), Expires: kept.Until.Add(replica.Grace)}
	own, err := j.all.sealer.Under(string(id))
	if err == nil {
		p.Body, err = own.Seal(p.Kind, p.ID, plain)
	}
	if err != nil {
		return err
	}
	if len(p.Body) > token.MaxBodyBytes {
		return fmt.Errorf("a suspended login of %d bytes is too large to store", len(p.Body))
	}
	if !j.all.admission.add(p.Expires) {
		return errManyIn
	}
	_, won, err := j.all.config.Stored.PutToken(ctx, p)
	j.all.admission.settle(p, won, err)
	switch {
	case err != nil:
		return unavailable.FromContextError(err)
	case won:
		j.all.counts.suspended.Add(1)
		j.all.logger.Debug("journey suspended", "realm", j.ref.Realm, "journey", j.id, "until", kept.Until)
	}
	return nil
}

// back is a suspended journey that somebody comes back to.
type back struct {
	suspendedState
	waiting journey.State
	stored  token.Token
}

// returning is the request of somebody who comes back to a suspended journey. It is
// journey.ErrSuspended if that cannot be gone on with, or not by who asks for it.
func (all *Journeys) returning(ctx context.Context, r journey.ResumeSuspendedRequest) (*resumeMessage, error) {
	kept, err := all.suspended(ctx, r)
	if err != nil {
		return nil, err
	}
	m := &resumeMessage{suspended: kept}
	m.Request = journey.ResumeRequest{
		Ref: journey.Ref{
			Journey: kept.Journey, Step: kept.waiting.Step, Realm: kept.Realm, IndexType: kept.IndexType, IndexValue: kept.IndexValue,
			Started: kept.Started, Expires: kept.Expires, Store: realm.CTS, Index: kept.Index,
		},
		Request: r.Request, Session: r.Session,
	}
	if kept.Allowlisted {
		all.list(&m.Request.Ref)
	}
	m.Digest = all.digester.Sum([]byte(r.ID)) // of every try: effects are done once
	return m, nil
}

// suspended reads a suspended journey, if the one who asks for it may have it.
func (all *Journeys) suspended(ctx context.Context, r journey.ResumeSuspendedRequest) (*back, error) {
	if raw, err := base64.RawURLEncoding.Strict().DecodeString(string(r.ID)); err != nil || len(raw) != suspendedLen {
		return nil, journey.ErrCannotResume
	}
	if all.config.Stored == nil {
		return nil, errNoStore
	}
	t, err := all.config.Stored.Token(ctx, token.Suspended, tokenOf(r.ID), 0)
	switch {
	case errors.Is(err, token.ErrNotFound):
		return nil, journey.ErrCannotResume
	case err != nil:
		return nil, unavailable.FromContextError(err)
	case len(t.Body) == 0: // used
		return nil, journey.ErrCannotResume
	}
	kept, err := all.unseal(r.ID, t)
	if err != nil {
		return nil, fmt.Errorf("decode a suspended login: %w", err)
	}
	proof := all.suspending.proof(r.ID)
	shown := kept.Bound && slices.ContainsFunc(r.Request.Cookies(proof.Name), func(value string) bool {
		return hmac.Equal([]byte(value), []byte(proof.Value))
	})
	if kept.Realm != r.Realm || !all.config.Now().Before(kept.Until) || kept.Bound && !shown {
		return nil, journey.ErrCannotResume
	}
	return kept, nil
}

func (all *Journeys) unseal(id journey.SuspendedID, t token.Token) (*back, error) {
	own, err := all.sealer.Under(string(id))
	if err != nil {
		return nil, err
	}
	plain, err := own.Open(t)
	if err != nil {
		return nil, err
	}
	kept := &back{stored: t}
	if err := json.Unmarshal(plain, &kept.suspendedState); err != nil {
		return nil, err
	}
	kept.waiting, err = journey.Decode(kept.State)
	return kept, err
}

// comeBack takes a suspended journey to where its node is called again, unless
// somebody has come back to it before.
func (j *Journey) comeBack(ctx context.Context) error {
	kept := j.suspended
	if j.version.Seq != kept.Seq {
		return journey.ErrCannotResume
	}
	j.body = record.Status{Kind: record.Waits, Step: j.step, Expires: j.ref.Expires, Replicas: j.replicas}
	j.state = kept.waiting
	return j.prepare(ctx)
}

// clearTime bounds the time that this takes.
const clearTime = 5 * time.Second

// resumed notes that a request of returning was answered: what was suspended is taken from the
// store. If that fails it stays until it expires, of no use to anybody.
func (all *Journeys) resumed(id journey.SuspendedID, m *resumeMessage) {
	kept := m.suspended
	all.logger.Debug("journey resumed", "realm", kept.Realm, "journey", kept.Journey)
	p := token.Put{Kind: token.Suspended, ID: tokenOf(id), Seq: kept.stored.Seq, Expires: kept.stored.Expires}
	all.running.Go(func() {
		if _, _, err := all.config.Stored.PutToken(all.running.Until(time.Now().Add(clearTime)), p); err != nil {
			all.logger.Debug("cannot delete the stored state of a resumed login", "journey", kept.Journey, "err", err)
		}
	})
}

// comes reports whether a step is somebody's who comes back to a suspended journey.
func (j *Journey) comes() bool { return j.suspended != nil }

// ResumeSuspended goes on with a suspended journey, from any member and browser
// that the realm allows, once. It is journey.ErrSuspended for an id that is not
// known, was used or has expired; after a *unavailable.Error the id may
// still be good. Other errors are those of Resume.
func (all *Journeys) ResumeSuspended(ctx context.Context, r journey.ResumeSuspendedRequest) (journey.Reply, error) {
	if !all.running.Enter() {
		return journey.Reply{}, errClosing
	}
	defer all.running.Leave()
	m, err := all.returning(ctx, r)
	var a record.Answer
	if err == nil {
		m.stepOptions = all.stepOptions(ctx)
		a = all.here(ctx, m)
		err = a.Err
	}
	switch {
	case errors.Is(err, journey.ErrCannotResume):
		all.counts.notResumed.Add(1)
	case err == nil:
		all.counts.resumed.Add(1)
		all.resumed(r.ID, m) //nolint:contextcheck // goes on after the request
	}
	return a.Reply, all.final(err)
}
