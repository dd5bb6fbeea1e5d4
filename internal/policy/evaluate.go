package policy

import (
	"errors"
	"maps"
	"slices"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/urlmatch"
)

// Request is who asks for access, and under which circumstances.
type Request struct {
	// Realm is that of the policies.
	Realm realm.Name
	// Session is nil if the subject has only claims.
	Session *Session
	Claims  map[string][]string
	// IP and DNSName identify the client, and are empty if they are unknown. So is Scopes if it is nil.
	IP, DNSName string
	Scopes      []string
	// Approvals names the journeys with which the user has approved a transaction for the resource.
	Approvals []string
	Now       time.Time
}

// Session describes a valid session.
type Session struct {
	Realm    realm.Name
	Username string
	Level    int
	Journeys []string
	Details
}

// Details provides what few policies need to know about a session.
type Details interface {
	AuthTime() time.Time
	// Property returns a session property. isTrusted is false if the user could have written it.
	Property(name string) (value string, isTrusted bool)
	// InGroup and Attribute describe the account, and are called only if Set.NeedsAccount is true. Attribute returns
	// the values that applications may receive.
	InGroup(name string) bool
	Attribute(name string) []string
}

func (req *Request) hasOwnSession() bool { return req.Session != nil && req.Session.Realm == req.Realm }

// Advice tells the caller which login would satisfy a condition.
type Advice struct {
	Name, Value string
	// IsFutile is true if no login would. The REST API returns it as PingAM does, but forward auth does not follow it.
	IsFutile bool
}

// The names of advices.
const (
	LevelAdvice   = "AuthLevelConditionAdvice"
	JourneyAdvice = "AuthenticateToServiceConditionAdvice" // its value is "REALM:JOURNEY"
	RealmAdvice   = "AuthenticateToRealmConditionAdvice"
	SessionAdvice = "SessionConditionAdvice"
	// TransactionAdvice has a journey as its value, which the caller replaces with the ID of a new transaction.
	TransactionAdvice = "TransactionConditionAdvice"
)

// Describe names the login that the advice asks for.
func (a Advice) Describe() string {
	switch a.Name {
	case LevelAdvice:
		return "authentication level " + a.Value
	case JourneyAdvice:
		return "the journey " + a.Value
	case RealmAdvice:
		return "a login in the realm " + a.Value
	case TransactionAdvice:
		return "a transaction"
	}
	if a.IsFutile {
		return "a more recent login than is possible"
	}
	return "a recent login"
}

const terminateSession = "terminateSession"

// Decision is the combined result of the policies for one resource.
type Decision struct {
	// Actions is empty if there is an advice. An action that is missing is not allowed. It must not be modified.
	Actions    map[string]bool
	Attributes map[string][]string
	Advices    []Advice
	// Approvals lists those of Request.Approvals on which Actions rests. The caller must use them up.
	Approvals []string
	// Expires is when the decision may change by itself, or zero.
	Expires time.Time
	// Effects says what each policy whose resource matches has contributed.
	Effects []Effect
}

// Effect is the contribution of one policy to a decision.
type Effect struct {
	Policy             *Policy
	subject, condition truth
	advices            []Advice
}

// EndsSession reports whether a policy demands that the caller ends the session.
func (d Decision) EndsSession() bool {
	return slices.ContainsFunc(d.Advices, func(a Advice) bool { return a.Name == SessionAdvice && a.Value == terminateSession })
}

// ErrNoSet means that a realm has no policy set of the given name.
var ErrNoSet = errors.New("no such policy set")

// Set holds the active policies of one policy set. It is safe for concurrent use.
type Set struct {
	// NeedsAccount is true if a policy depends on the user's groups or attributes.
	NeedsAccount bool
	// NeedsIP is true if a policy depends on Request.IP.
	NeedsIP bool

	policies []*Policy
	index    urlmatch.Index
}

// NewSet indexes policies.
func NewSet(policies []*Policy) *Set {
	s := &Set{}
	everything, _ := urlmatch.ParsePattern("*") // it is valid
	for _, p := range policies {
		if !p.Active {
			continue
		}
		if p.patterns == nil {
			s.index.Add(everything, len(s.policies))
		}
		for _, pattern := range p.patterns {
			s.index.Add(pattern, len(s.policies))
		}
		s.NeedsAccount = s.NeedsAccount || p.needsAccount
		s.NeedsIP = s.NeedsIP || p.needsIP
		s.policies = append(s.policies, p)
	}
	return s
}

// Evaluate combines the policies that match a resource. For each action, a deny overrides an allow. An advice cancels
// all actions, so that a step-up for one path overrides an allow for the whole site.
func (s *Set) Evaluate(req *Request, resource urlmatch.Resource) Decision {
	var d Decision
	isBroken := false
	for _, i := range s.index.Find(make([]int, 0, 8), resource) {
		p := s.policies[i]
		isBroken = isBroken || p.isBroken
		effect := Effect{Policy: p}
		if !p.isBroken {
			effect.subject = p.subject(req).truth
		}
		if effect.subject != no {
			d.add(req, &effect)
		}
		d.Effects = append(d.Effects, effect)
	}
	if isBroken {
		d.Attributes = nil
		d.Advices = nil
	}
	if isBroken || len(d.Advices) > 0 {
		d.Actions = nil
		d.Approvals = nil
	}
	return d
}

// add evaluates the condition of a policy whose subject is not false.
func (d *Decision) add(req *Request, effect *Effect) {
	p := effect.Policy
	r := p.condition(req)
	effect.condition = r.truth
	effect.advices = r.advices
	d.Advices = appendNew(d.Advices, r.advices)
	d.Expires = earliest(d.Expires, r.changes)
	applies := min(effect.subject, r.truth)
	d.Actions = combineActions(d.Actions, p.Actions, applies)
	if applies != yes {
		return
	}
	d.Approvals = appendNew(d.Approvals, r.approvals)
	for _, a := range p.Attributes {
		values := a.Values
		if a.Type == userAttribute {
			if !req.hasOwnSession() {
				continue
			}
			values = req.Session.Attribute(a.Name)
		}
		if d.Attributes == nil {
			d.Attributes = map[string][]string{}
		}
		d.Attributes[a.Name] = appendNew(append([]string{}, d.Attributes[a.Name]...), values)
	}
}

// combineActions adds the actions of a policy to those decided so far. It modifies neither, so that the decision of a
// single policy needs no copy.
func combineActions(decided, actions map[string]bool, applies truth) map[string]bool {
	if applies == yes && len(decided) == 0 {
		return actions
	}
	combined := decided
	isCopy := false
	for action, allows := range actions {
		before, isDecided := decided[action]
		if allows && (applies != yes || isDecided) || !allows && (applies == no || isDecided && !before) {
			continue
		}
		if !isCopy {
			combined = make(map[string]bool, len(decided)+len(actions))
			maps.Copy(combined, decided)
			isCopy = true
		}
		combined[action] = allows
	}
	return combined
}

// appendNew appends those values that the list lacks.
func appendNew[T comparable](list, values []T) []T {
	for _, value := range values {
		if !slices.Contains(list, value) {
			list = append(list, value)
		}
	}
	return list
}
