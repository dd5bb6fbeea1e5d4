package access

import (
	"context"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/policy"
	"sojourn/internal/realm"
	"sojourn/internal/urlmatch"
	"sojourn/internal/users/identity"
)

// Policies provides the authorization policies of realms, as catalog.Catalog does.
type Policies interface {
	// PolicySet returns policy.ErrNoSet if the set does not exist.
	PolicySet(ctx context.Context, r realm.Name, name string) (*policy.Set, error)
	// ChooseAdvice returns the first of the advices that a login can satisfy, or the zero value.
	ChooseAdvice(ctx context.Context, r realm.Name, advices []policy.Advice) (policy.Advice, error)
}

// DescribeSession returns a session as policies see it. settings are those of its realm.
func DescribeSession(sess session.Session, user identity.Identity, settings *realm.Settings) *policy.Session {
	d := &sessionDetails{sess: sess, user: user, settings: settings}
	d.described = policy.Session{Realm: sess.Principal.Realm, Username: sess.Principal.Username, Level: sess.AuthLevel, Journeys: sess.Trees, Details: d}
	return &d.described
}

// sessionDetails implements policy.Details.
type sessionDetails struct {
	described policy.Session // held here to save an allocation for each request
	sess      session.Session
	user      identity.Identity
	settings  *realm.Settings
}

func (d *sessionDetails) AuthTime() time.Time { return d.sess.AuthTime() }

func (d *sessionDetails) Property(name string) (value string, isTrusted bool) {
	return d.sess.Property(name), !session.IsWritableProperty(name, d.settings)
}

func (d *sessionDetails) InGroup(name string) bool { return d.user.InGroup(name) }

func (d *sessionDetails) Attribute(name string) []string {
	if strings.EqualFold(name, "uid") {
		name = realm.SourceUsername
	}
	return account.MappedValues(d.user, d.user.StableID(), name, nil)
}

// futureLogin describes a session whose properties are not known yet.
type futureLogin struct{ policy.Details }

func (futureLogin) Property(string) (value string, isTrusted bool) { return "", false }

// PredictPolicies returns the verdict of a policy set for a user who logs in now, and then follows each advice that a
// login can satisfy. It also returns those advices. The client IP and the properties that journeys set are unknown.
func PredictPolicies(
	ctx context.Context, policies Policies, name string, visit urlmatch.Visit, user identity.Identity, settings *realm.Settings, now time.Time,
) (v policy.Verdict, followed []policy.Advice, err error) {
	set, err := policies.PolicySet(ctx, user.Realm, name)
	if err != nil {
		return v, nil, err
	}
	sess := session.New(session.Policy{}, session.Principal{Realm: user.Realm, Username: user.Name}, now)
	sess.AuthLevel = settings.DefaultAuthLevel
	s := DescribeSession(sess, user, settings)
	s.Details = futureLogin{Details: s.Details}
	for {
		v = set.Admit(&policy.Request{Realm: user.Realm, Session: s, Now: now}, visit)
		advice, err := policies.ChooseAdvice(ctx, user.Realm, v.Advices)
		switch {
		case err != nil:
			return v, nil, err
		case advice.Name == policy.LevelAdvice:
			s.Level, _ = strconv.Atoi(advice.Value) // the evaluator has formatted it
		case advice.Name == policy.JourneyAdvice:
			s.Journeys = append(s.Journeys, strings.TrimPrefix(advice.Value, string(user.Realm)+":"))
		default:
			return v, followed, nil
		}
		followed = append(followed, advice)
	}
}
