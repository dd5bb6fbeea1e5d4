package policy

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/urlmatch"
)

func (c compiler) condition(raw json.RawMessage) (test, error) {
	kind, err := c.typeOf(raw)
	if err != nil {
		return nil, err
	}
	switch kind {
	case "AuthLevel", "LEAuthLevel":
		return decodeFields(raw, c.level)
	case "AuthenticateToService":
		return decodeFields(raw, c.service)
	case "AuthenticateToRealm":
		return decodeFields(raw, c.loginRealm)
	case "Session":
		return decodeFields(raw, c.sessionAge)
	case "SessionProperty":
		return decodeFields(raw, compileProperties)
	case "IPv4", "IPv6":
		return decodeFields(raw, c.address)
	case "SimpleTime":
		return decodeFields(raw, c.schedule)
	case "OAuth2Scope":
		return decodeFields(raw, compileScopes)
	case "Transaction":
		return decodeFields(raw, c.transaction)
	case "AND", "OR":
		return decodeFields(raw, c.conditionList)
	case "NOT":
		return decodeFields(raw, c.negatedCondition)
	}
	return nil, fmt.Errorf("the type %.80q is not supported", kind)
}

type conditionListFields struct {
	typed
	Conditions []json.RawMessage
}

func (c compiler) conditionList(f conditionListFields) (test, error) {
	tests, err := compileEach(f.Conditions, c.condition)
	if f.Type == "OR" && len(tests) > 0 { // as in PingAM, an empty list is true
		return anyOf(tests), err
	}
	return allOf(tests), err
}

type negatedConditionFields struct {
	typed
	Condition json.RawMessage
}

func (c compiler) negatedCondition(f negatedConditionFields) (test, error) {
	t, err := c.condition(f.Condition)
	return not(t), err
}

// aboutLogin returns a test of the session, which is unknown unless that belongs to the policy's realm.
func (c compiler) aboutLogin(holds func(*Session) bool, advices ...Advice) test {
	c.hasAdvice = c.hasAdvice || len(advices) > 0
	return func(req *Request) result {
		switch {
		case !req.hasOwnSession():
			return result{truth: unknown, advices: advices}
		case !holds(req.Session):
			return result{truth: no, advices: advices}
		}
		return result{truth: yes}
	}
}

type levelFields struct {
	typed
	AuthLevel json.Number
}

func (c compiler) level(f levelFields) (test, error) {
	level, err := strconv.Atoi(f.AuthLevel.String())
	if err != nil {
		return nil, fmt.Errorf("%s needs a whole number as its authLevel", f.Type)
	}
	if f.Type == "LEAuthLevel" {
		return c.aboutLogin(func(s *Session) bool { return s.Level <= level }), nil
	}
	return c.aboutLogin(func(s *Session) bool { return s.Level >= level }, Advice{Name: LevelAdvice, Value: strconv.Itoa(level)}), nil
}

// parseJourney removes the realm from a name such as "/shop:Strong", which must be the policy's.
func (c compiler) parseJourney(field, name string) (string, error) {
	if prefix, rest, hasPrefix := strings.Cut(name, ":"); hasPrefix && strings.HasPrefix(prefix, "/") {
		if named, err := realm.Parse(prefix); err != nil || named.Key() != c.realm.Key() {
			return "", fmt.Errorf("%s names a journey of another realm", field)
		}
		name = rest
	}
	if name == "" {
		return "", fmt.Errorf("%s must name a journey", field)
	}
	return name, nil
}

type serviceFields struct {
	typed
	AuthenticateToService string
}

func (c compiler) service(f serviceFields) (test, error) {
	name, err := c.parseJourney("authenticateToService", f.AuthenticateToService)
	advice := Advice{Name: JourneyAdvice, Value: string(c.realm) + ":" + name}
	return c.aboutLogin(func(s *Session) bool { return slices.Contains(s.Journeys, name) }, advice), err
}

type realmFields struct {
	typed
	AuthenticateToRealm string
}

func (c compiler) loginRealm(f realmFields) (test, error) {
	name, err := realm.Parse(f.AuthenticateToRealm)
	if err != nil || f.AuthenticateToRealm == "" {
		return nil, errors.New("authenticateToRealm must name a realm")
	}
	c.hasAdvice = true
	advices := []Advice{{Name: RealmAdvice, Value: string(name)}}
	return func(req *Request) result {
		switch {
		case req.Session == nil:
			return result{truth: unknown, advices: advices}
		case req.Session.Realm.Key() != name.Key():
			return result{truth: no, advices: advices}
		}
		return result{truth: yes}
	}, nil
}

type sessionFields struct {
	typed
	MaxSessionTime   json.Number
	TerminateSession bool
}

// maxSessionMinutes is a century, which keeps the end of a session within the range of a time.Duration.
const maxSessionMinutes = 100 * 365 * 24 * 60

func (c compiler) sessionAge(f sessionFields) (test, error) {
	minutes, err := f.MaxSessionTime.Int64()
	if err != nil || minutes < 0 {
		return nil, errors.New("maxSessionTime must be a number of minutes")
	}
	c.hasAdvice = true
	advices := []Advice{{Name: SessionAdvice, Value: "deny", IsFutile: minutes == 0}}
	if f.TerminateSession {
		advices = append(advices, Advice{Name: SessionAdvice, Value: terminateSession, IsFutile: minutes == 0})
	}
	return func(req *Request) result {
		if !req.hasOwnSession() {
			return result{truth: unknown, advices: advices[:1]}
		}
		end := req.Session.AuthTime().Add(time.Duration(min(minutes, maxSessionMinutes)) * time.Minute)
		if req.Now.Before(end) {
			return result{truth: yes, changes: end}
		}
		return result{truth: no, advices: advices}
	}, nil
}

type propertyFields struct {
	typed
	Properties      map[string][]string
	IgnoreValueCase bool
}

func compileProperties(f propertyFields) (test, error) {
	if len(f.Properties) == 0 {
		return nil, errors.New("SessionProperty needs properties")
	}
	return func(req *Request) result {
		if !req.hasOwnSession() {
			return result{truth: unknown}
		}
		all := yes
		for name, wanted := range f.Properties {
			values, isTrusted := req.Session.Property(name)
			if !isTrusted {
				all = min(all, unknown)
				continue
			}
			all = min(all, truthOf(slices.ContainsFunc(strings.Split(values, "|"), func(value string) bool {
				return value != "" && slices.ContainsFunc(wanted, func(w string) bool { return w == value || f.IgnoreValueCase && strings.EqualFold(w, value) })
			})))
		}
		return result{truth: all}
	}, nil
}

type addressFields struct {
	typed
	StartIP, EndIP string
	DNSName        []string
	IPRange        []string // PingAM exports this obsolete field, normally empty
}

func (c compiler) address(f addressFields) (test, error) {
	var tests []test
	if f.StartIP != "" || f.EndIP != "" {
		start, startErr := netip.ParseAddr(cmp.Or(f.StartIP, f.EndIP))
		end, endErr := netip.ParseAddr(cmp.Or(f.EndIP, f.StartIP))
		start = start.Unmap()
		end = end.Unmap()
		if startErr != nil || endErr != nil || start.Is4() != end.Is4() || end.Less(start) {
			return nil, fmt.Errorf("startIp and endIp must be the first and the last of a range of %s addresses", f.Type)
		}
		c.needsIP = true
		tests = append(tests, func(req *Request) result {
			ip, err := netip.ParseAddr(req.IP)
			if err != nil {
				return result{truth: unknown}
			}
			ip = ip.Unmap().WithZone("")
			return result{truth: truthOf(!ip.Less(start) && !end.Less(ip))}
		})
	}
	for _, pattern := range f.DNSName {
		tests = append(tests, func(req *Request) result {
			if req.DNSName == "" {
				return result{truth: unknown}
			}
			return result{truth: truthOf(urlmatch.Glob(strings.ToLower(pattern), strings.ToLower(strings.TrimSuffix(req.DNSName, "."))))}
		})
	}
	if len(tests) == 0 || len(f.IPRange) > 0 {
		return nil, fmt.Errorf("%s needs startIp and endIp, or dnsName, and does not support ipRange", f.Type)
	}
	return anyOf(tests), nil
}

type scopeFields struct {
	typed
	RequiredScopes []string
}

func compileScopes(f scopeFields) (test, error) {
	return func(req *Request) result {
		isMissing := func(scope string) bool { return !slices.Contains(req.Scopes, scope) }
		switch {
		case !slices.ContainsFunc(f.RequiredScopes, isMissing):
			return result{truth: yes}
		case req.Scopes == nil:
			return result{truth: unknown}
		}
		return result{truth: no}
	}, nil
}

type transactionFields struct {
	typed
	AuthenticationStrategy, StrategySpecifier string
}

// transaction is never false, because NOT must not turn a missing approval into access.
func (c compiler) transaction(f transactionFields) (test, error) {
	if f.AuthenticationStrategy != "AuthenticateToTreeConditionAdvice" && f.AuthenticationStrategy != JourneyAdvice {
		return nil, fmt.Errorf("the authenticationStrategy %.80q is not supported: use AuthenticateToTreeConditionAdvice", f.AuthenticationStrategy)
	}
	name, err := c.parseJourney("strategySpecifier", f.StrategySpecifier)
	c.hasAdvice = true
	return func(req *Request) result {
		if slices.Contains(req.Approvals, name) {
			return result{truth: yes, approvals: []string{name}}
		}
		return result{truth: unknown, advices: []Advice{{Name: TransactionAdvice, Value: name}}}
	}, err
}
