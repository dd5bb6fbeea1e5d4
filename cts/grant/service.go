package grant

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/octets"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Store is the replicated token store. *unavailable.Error means that nothing is known.
type Store interface {
	// PutToken replaces a token for whoever has seen what it replaces, as cts.Tokens has it.
	PutToken(ctx context.Context, p token.Put) (now token.Token, won bool, err error)
	// TokensOf lists at most limit tokens whose ids begin with a prefix, as this member has them.
	ListTokens(ctx context.Context, k token.Kind, prefix []byte, limit int) ([]token.Token, error)
	// DenyUser remembers, until an instant, that all of a name was taken back that is from
	// before another one. It returns when every member knows.
	RevokeBefore(ctx context.Context, r realm.Name, name string, before, until time.Time) error
	// DeniedBefore is the latest such instant, zero if there is none. It asks nobody.
	RevokedBefore(ctx context.Context, r realm.Name, name string) (time.Time, error)
}

// Config is what a Service needs, all of it but Told.
type Config struct {
	Store Store
	// Keys are asked for with each token: they rotate.
	Keys func() *Keys
	// Current is nil when this member has all keys that others use.
	Current func(context.Context) error
	// Life is the longest for which anything is good that a realm gives now, zero if it gives
	// nothing.
	Life func(context.Context, realm.Name) (time.Duration, error)
	// Told hears, if it is not nil, what a user lets an application have, and that somebody took it
	// back. It must not block.
	Told func(ctx context.Context, g Grant, ended bool)
	Now  func() time.Time
	Rand io.Reader
}

// Service gives tokens, and takes them back. It is safe for concurrent use.
type Service struct {
	config Config
	counts counts
}

// New returns a Service.
func New(c Config) *Service { return &Service{config: c} }

// slack is how far the clock of a member may be behind that of another.
const slack = time.Minute

// Begin is a grant of now, with an id of its own. It is ErrToken when what was given in its session
// was taken back.
func (s *Service) Begin(ctx context.Context, g Grant) (Grant, error) {
	// What a user had is taken back up to a moment that may still come: this is later.
	before, err := s.config.Store.RevokedBefore(ctx, g.Realm, g.Username)
	if err != nil {
		return Grant{}, err
	}
	g.Given = s.config.Now().UTC()
	if g.Given.Before(before) {
		g.Given = before
	}
	copy(g.ID[:], userPrefix(g.Realm, g.Username))
	if _, err := io.ReadFull(s.config.Rand, g.ID[prefixLen:]); err != nil {
		return Grant{}, fmt.Errorf("generate grant ID: %w", err)
	}
	if g.Username == "" {
		s.counts.own.Add(1)
	}
	return g, s.living(ctx, Token{Grant: g})
}

// prefixLen is how many bytes of a grant's id name its user, so that the grants of one can be
// listed.
const prefixLen = 8

func userPrefix(r realm.Name, username string) []byte {
	sum := sha256.Sum256([]byte(string(r) + "\x00" + identity.Key(username)))
	return sum[:prefixLen]
}

// Seal makes a token of a grant, good for a life from now on, and for realm.MaxGrantLife at most.
func (s *Service) Seal(t Token, life time.Duration) string {
	if int(t.Kind) < len(s.counts.made) {
		s.counts.made[t.Kind].Add(1)
	}
	t.Issued = s.config.Now().UTC().Truncate(time.Second)
	t.Expires = t.Issued.Add(min(life, realm.MaxGrantLifetime))
	return s.config.Keys().seal(t)
}

// Open reads a token of a kind. It is ErrToken for every text that is none, is over, or was taken
// back, and a *unavailable.Error when this member cannot know. It asks nobody.
func (s *Service) Open(ctx context.Context, k Kind, text string) (Token, error) {
	t, err := s.config.Keys().open(text)
	if errors.Is(err, errKey) { // a member that is cut off may lack it
		if err := s.config.Current(ctx); err != nil {
			return Token{}, err
		}
		t, err = s.config.Keys().open(text)
	}
	if err != nil || t.Kind != k || !s.config.Now().Before(t.Expires) {
		return Token{}, ErrToken
	}
	return t, s.living(ctx, t)
}

// living is ErrToken when a token was taken back: alone, with its grant, with the session in
// which that was given, or with all that its user had. What belongs to no grant never is.
func (s *Service) living(ctx context.Context, t Token) error {
	if t.ID == (token.ID{}) {
		return nil
	}
	all := [...]struct {
		in   realm.Name
		name string
	}{{endedGrants, name(t.ID[:])}, {endedTokens, name(t.nonce[:])}, {endedSessions, name(t.Session[:])}, {t.Realm, t.Username}}
	most := len(all)
	if t.Username == "" {
		most = 2
	}
	for _, one := range all[:most] {
		before, err := s.config.Store.RevokedBefore(ctx, one.in, one.name)
		if err != nil {
			return err
		}
		if t.Given.Before(before) {
			return ErrToken
		}
	}
	return nil
}

// record is what the store has of a grant, for its user to see. Draw tells two from each other
// that would continue it at once with the same words.
type record struct {
	Grant

	Continued time.Time
	Draw      [8]byte
}

const recordVersion = 1

func (r *record) pass(f *octets.Codec) {
	v := byte(recordVersion)
	if f.Serialize(&v); v != recordVersion {
		f.Fail("the grant has version %d, but this release reads versions 1 to %d", v, recordVersion)
	}
	r.Grant.pass(f)
	f.Serialize(&r.Continued)
	f.SerializeBytes(r.Draw[:])
}

// Use uses a code up. What is given for it, and may be good for a life, can be continued for as
// long. ErrUsed: somebody was first, and the grant has ended. After a *unavailable.Error the
// code may be good or not.
func (s *Service) Use(ctx context.Context, code Token, life time.Duration) error {
	until := s.config.Now().Add(life)
	if least := code.Expires.Add(slack); until.Before(least) {
		until = least // or the code would be good again
	}
	_, won, err := s.put(ctx, code.Grant, 0, until)
	switch {
	case err != nil:
		return err
	case !won:
		return s.used(ctx, code.Grant)
	}
	s.counts.used.Add(1)
	s.tell(ctx, code.Grant, false)
	return nil
}

// Continue uses a refresh token up, for one with the next turn and whatever else may be good for a
// life. Within the grace after that it lets the same be given once more, to who has not got the
// answer. Errors are those of Use.
func (s *Service) Continue(ctx context.Context, t Token, life, grace time.Duration) error {
	now, won, err := s.put(ctx, t.Grant, t.Turn, s.config.Now().Add(life))
	switch {
	case errors.Is(err, token.ErrNotFound):
		return ErrToken
	case err != nil:
		return err
	case won:
		s.counts.continued.Add(1)
		return nil
	}
	if grace > 0 && now.Seq == t.Turn+1 {
		latest, err := opened(now)
		if err == nil && s.config.Now().Before(latest.Continued.Add(grace)) {
			return nil
		}
	}
	return s.used(ctx, t.Grant)
}

func (s *Service) put(ctx context.Context, g Grant, turn uint64, until time.Time) (stored token.Token, won bool, err error) {
	now := s.config.Now().UTC()
	if most := now.Add(realm.MaxGrantLifetime + slack); until.After(most) {
		until = most
	}
	r := record{Grant: g, Continued: now}
	if _, err := io.ReadFull(s.config.Rand, r.Draw[:]); err != nil {
		return stored, false, fmt.Errorf("refresh grant: %w", err)
	}
	f := octets.NewEncoder(nil, errForm)
	r.pass(&f)
	return s.config.Store.PutToken(ctx, token.Put{Kind: token.Grant, ID: g.ID, Seq: turn, Expires: until.UTC(), Body: f.Bytes()})
}

// used ends a grant of which a token came twice: one of the two may be a thief's.
func (s *Service) used(ctx context.Context, g Grant) error {
	if err := s.End(ctx, g); err != nil {
		return err
	}
	return ErrUsed
}

// endsAtOnce is how many grants are taken back at a time: the store writes that together.
const endsAtOnce = 64

// End takes grants of one user back, with all their tokens. It returns when no member calls any of
// them good, as do those below.
func (s *Service) End(ctx context.Context, all ...Grant) error {
	if len(all) == 0 {
		return nil
	}
	known, err := s.config.Store.ListTokens(ctx, token.Grant, userPrefix(all[0].Realm, all[0].Username), maxRead)
	switch {
	case err != nil:
		return err
	case len(known) == maxRead:
		err = s.endAll(ctx, all)
	default:
		err = s.endEach(ctx, all, known)
	}
	if err == nil {
		for _, g := range all {
			s.tell(ctx, g, true)
		}
	}
	return err
}

func (s *Service) endEach(ctx context.Context, all []Grant, known []token.Token) error {
	latest, err := s.latest(ctx, all[0].Realm)
	if err != nil {
		return err
	}
	until := make(map[token.ID]time.Time, len(known))
	for _, t := range known {
		until[t.ID] = t.Expires
	}
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(endsAtOnce)
	for _, g := range all {
		work.Go(func() error { return s.end(ctx, endedGrants, name(g.ID[:]), latest, until[g.ID]) })
	}
	return work.Wait()
}

// endAll takes back all that the user of grants has, as a new password does. Each grant that is
// taken back alone is remembered, and whoever has an account can make them by the thousand: this
// takes the room of one, however often it is done.
func (s *Service) endAll(ctx context.Context, all []Grant) error {
	now := s.config.Now()
	before := now
	for _, g := range all {
		if g.Given.After(before) {
			before = g.Given
		}
	}
	return s.config.Store.RevokeBefore(ctx, all[0].Realm, all[0].Username, before.Add(time.Second), now.Add(realm.MaxGrantLifetime+2*slack))
}

func (s *Service) tell(ctx context.Context, g Grant, ended bool) {
	if s.config.Told != nil {
		s.config.Told(ctx, g, ended)
	}
}

// EndSession takes back all that was given in a session, which its root names. Realm and username
// are empty where nobody knows them.
func (s *Service) EndSession(ctx context.Context, r realm.Name, username string, root session.ID) error {
	latest, err := s.latest(ctx, r)
	if err != nil {
		return err
	}
	var until time.Time
	err = s.each(ctx, r, username, latest, func(one *record, expires time.Time) error {
		if one.Session == root && expires.After(until) {
			until = expires
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.end(ctx, endedSessions, name(root[:]), latest, until)
}

// Gives reports whether a realm gives applications anything now.
func (s *Service) Gives(ctx context.Context, r realm.Name) (bool, error) {
	life, err := s.config.Life(ctx, r)
	return life > 0, err
}

// EndToken takes a single access token back, and leaves its grant as it is.
func (s *Service) EndToken(ctx context.Context, t Token) error {
	err := s.deny(ctx, endedTokens, name(t.nonce[:]), t.Expires)
	if err == nil {
		s.counts.endedTokens.Add(1)
	}
	return err
}

// latest is until when anything is good at most that a realm gives now.
func (s *Service) latest(ctx context.Context, r realm.Name) (time.Time, error) {
	life, err := s.config.Life(ctx, r)
	return s.config.Now().Add(min(life, realm.MaxGrantLifetime)), err
}

// end takes grants back for as long as anything of them may be good: by the settings of now, or by
// those of when it was given.
func (s *Service) end(ctx context.Context, in realm.Name, name string, byNow, byThen time.Time) error {
	until := byNow
	if byThen.After(until) {
		until = byThen
	}
	if !until.After(s.config.Now()) {
		return nil
	}
	err := s.deny(ctx, in, name, until)
	if err == nil {
		s.counts.ended.Add(1)
	}
	return err
}

// deny remembers until an instant that something was taken back. Whoever continues it at this
// moment, by a clock that is ahead, has a token that is good for a little longer.
func (s *Service) deny(ctx context.Context, in realm.Name, name string, until time.Time) error {
	until = until.Add(2 * slack)
	return s.config.Store.RevokeBefore(ctx, in, name, until, until)
}

// Of lists what a user has given to applications and is still good, the latest first.
func (s *Service) Of(ctx context.Context, r realm.Name, username string) ([]Grant, error) {
	var all []Grant
	err := s.each(ctx, r, username, s.config.Now(), func(one *record, _ time.Time) error {
		err := s.living(ctx, Token{Grant: one.Grant})
		if errors.Is(err, ErrToken) {
			return nil
		}
		all = append(all, one.Grant)
		return err
	})
	slices.SortFunc(all, func(a, b Grant) int { return b.Given.Compare(a.Given) })
	return all, err
}

// maxRead bounds how many grants of a user are looked at. Of so many none is taken back alone.
const maxRead = 10_000

// each calls do with what this member knows of a user's grants that can be continued after an
// instant, and until when each can be.
func (s *Service) each(ctx context.Context, r realm.Name, username string, after time.Time, do func(*record, time.Time) error) error {
	found, err := s.config.Store.ListTokens(ctx, token.Grant, userPrefix(r, username), maxRead)
	if err != nil {
		return err
	}
	for _, t := range found {
		if !t.Expires.After(after) {
			continue
		}
		one, err := opened(t)
		if err != nil || one.Realm != r || identity.Key(one.Username) != identity.Key(username) {
			continue
		}
		if err := do(&one, t.Expires); err != nil {
			return err
		}
	}
	return nil
}

func opened(t token.Token) (record, error) {
	var r record
	f := octets.NewDecoder(t.Body, errForm)
	f.ShareStrings()
	r.pass(&f)
	return r, f.Finish()
}
