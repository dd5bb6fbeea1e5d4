package forwardauth

import (
	"errors"
	"fmt"
	"maps"
	"net/url"

	"sojourn/actors/access"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/policy"
	"sojourn/internal/realm"
	"sojourn/internal/urlmatch"
	"sojourn/internal/users/identity"
)

// visitor is a request with a session, whose access is being decided.
type visitor struct {
	*api.Request

	orig     originalRequest
	sess     session.Session
	settings *realm.Settings // of the session's realm
}

// namedSet is a policy set that must allow a request. It is nil if it does not exist.
type namedSet struct {
	*policy.Set

	name string
}

// loadPolicySets returns the sets that the proxy's URL and the stored application name.
func (g *Guard) loadPolicySets(v *visitor) (sets []namedSet, needsAccount bool, err error) {
	for _, name := range [...]string{v.orig.policySet, v.orig.app.PolicySet} {
		if name == "" {
			continue
		}
		set, err := g.Policies.PolicySet(v.Context(), v.sess.Principal.Realm, name)
		if err != nil && !errors.Is(err, policy.ErrNoSet) {
			return nil, false, err
		}
		sets = append(sets, namedSet{Set: set, name: name})
		needsAccount = needsAccount || set != nil && set.NeedsAccount
	}
	return sets, needsAccount, nil
}

// enforce returns the attributes of the policies if all sets allow the visit. Otherwise it responds, or returns an error.
func (g *Guard) enforce(v *visitor, sets []namedSet, visit urlmatch.Visit, user identity.Identity) (attributes map[string][]string, isAllowed bool, err error) {
	if len(sets) == 0 {
		return nil, true, nil
	}
	req := policy.Request{Realm: v.sess.Principal.Realm, Session: access.DescribeSession(v.sess, user, v.settings), Now: v.Now}
	for _, set := range sets {
		if set.Set == nil {
			g.denyAccess(v, fmt.Sprintf("the policy set %.100q does not exist", set.name))
			return nil, false, nil
		}
		if set.NeedsIP {
			req.IP = v.ClientIP()
		}
		verdict := set.Admit(&req, visit)
		if !verdict.IsAllowed {
			return nil, false, g.refuseByPolicy(v, verdict)
		}
		if attributes == nil {
			attributes = verdict.Attributes
		} else {
			maps.Copy(attributes, verdict.Attributes)
		}
	}
	return attributes, true, nil
}

// refuseByPolicy sends the user to a login that satisfies one of the advices, or else responds with 403.
func (g *Guard) refuseByPolicy(v *visitor, verdict policy.Verdict) error {
	if verdict.EndsSession() {
		if err := g.EndSession(v.Request, v.sess); err != nil {
			return err
		}
	}
	advice, err := g.Policies.ChooseAdvice(v.Context(), v.sess.Principal.Realm, verdict.Advices)
	parameters := url.Values{"realm": {string(v.sess.Principal.Realm)}}
	switch {
	case err != nil:
		return err
	case advice.Name == "":
		g.denyAccess(v, verdict.Explain())
		return nil
	case advice.Name == policy.SessionAdvice:
		parameters.Set("ForceAuth", "true")
	default:
		addAdvice(parameters, advice)
	}
	requireLogin(v.Request, v.orig, parameters)
	return nil
}
