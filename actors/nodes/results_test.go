package nodes_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/internal/users/identity"
)

func (p *player) result(name, rest string) any {
	if result := p.backchannelResult(name, rest); result != nil {
		return result
	}
	if brought := p.elsewhere(name, rest); brought != nil {
		return brought
	}
	who := identity.Identity{Realm: "/alpha", Name: "demo"}
	switch name {
	case "authenticated":
		verdict, user, _ := strings.Cut(rest, " ")
		result := node.AuthenticateResult{Verdict: p.verdict(verdict)}
		if result.Verdict != identity.Unknown {
			if who.Name = user; strings.HasPrefix(user, "{") {
				p.decode(user, &who)
			}
			result.Identity, result.UniversalID = who, p.universal(who)
		}
		return result
	case "bound":
		var bound node.LDAPBindResult
		verdict, user, _ := strings.Cut(rest, " ")
		switch verdict {
		case "refused":
			bound.Verdict, bound.NewPasswordRejected = identity.Expired, true
		case "fault":
			bound.ErrorMessage = user
		default:
			if bound.Verdict = p.verdict(verdict); bound.Verdict == identity.Match {
				who.Name = user
				bound.Name, bound.UniversalID = user, p.universal(who)
			}
		}
		return bound
	case "found":
		if refused, is := map[string]error{"": nil, "several": identity.ErrAmbiguous, "taken": identity.ErrNameTaken}[rest]; is {
			return node.UserResult{Rejection: refused}
		}
		rest, who.InDirectory = strings.CutSuffix(rest, " in a directory")
		p.decode(strings.NewReplacer(`"KEYS1"`, compact(thingKeys(p.t, 1)), `"PHONE"`, compact(storedPhone)).Replace(rest), &who)
		p.who = who
		return node.UserResult{OK: true, Identity: who, UniversalID: p.universal(who)}
	case "changed":
		if rest == "refused" {
			return node.PasswordChanged{NewPasswordRejected: true}
		}
		result := node.PasswordChanged{Verdict: p.verdict(rest)}
		if result.Verdict == identity.Match {
			result.Identity, result.UniversalID = who, p.universal(who)
		}
		return result
	case "stored":
		p.who = identity.Apply(p.who, p.update.Change)
		return node.UserResult{OK: true, Identity: p.who, UniversalID: p.universal(p.who)}
	case "judged":
		return p.judged(rest)
	case "scripted":
		if !strings.HasPrefix(rest, "{") {
			return node.ScriptResult{Err: &script.Error{Script: "S", Line: 3, Text: rest}}
		}
		var came node.ScriptResult
		p.decode(rest, &came.Result)
		return came
	case "opened":
		var opened node.CookieOpened
		if rest != "" {
			opened.OK = true
			p.decode(rest, &opened.Cookie)
		}
		return opened
	case "sent":
		if rest == "ok" || rest == "no" {
			return node.MailSent{OK: rest == "ok"}
		}
		return node.MailSent{ErrorMessage: rest}
	case "called":
		status, body, _ := strings.Cut(rest, " ")
		if code, err := strconv.Atoi(status); err == nil {
			return node.HTTPResult{Response: script.Response{Status: code, Body: body}}
		}
		return node.HTTPResult{ErrorMessage: rest}
	case "value":
		return strings.Replace(rest, "authorities", authorities(p.t), 1)
	case "right", "wrong":
		return p.proven(map[string]string{"right": "match", "wrong": "mismatch"}[name])
	case "proven":
		return p.proven(rest)
	case "measured":
		return struct{}{}
	}
	p.t.Fatalf("unknown command %q", name)
	return nil
}

// proven returns a result with the given verdict for a check of demo's code or security answers.
func (p *player) proven(verdict string) node.ProofResult {
	result := node.ProofResult{Verdict: p.verdict(verdict)}
	if result.Verdict != identity.Unknown {
		result.Identity = identity.Identity{Realm: "/alpha", Name: "demo"}
		result.UniversalID = p.universal(result.Identity)
	}
	return result
}

func (p *player) judged(rest string) node.ProofResult {
	if rest != "" {
		p.who = identity.Identity{Realm: "/alpha", Name: "demo"}
		p.decode(rest, &p.who)
	}
	right, change, err := p.proof.Verify(p.who, fmt.Sprint(p.steps))
	if err != nil {
		p.t.Fatal(err)
	}
	if change != nil {
		p.said = fmt.Sprintf("stores %v\n", change.(identity.CompareAndSet).Attributes)
		p.who = identity.Apply(p.who, change)
	}
	verdict := identity.Mismatch
	if right {
		verdict = identity.Match
	}
	return node.ProofResult{Verdict: verdict, Identity: p.who, UniversalID: p.universal(p.who)}
}

func (p *player) verdict(name string) identity.Verdict {
	verdict := slices.Index([]string{"mismatch", "match", "unknown", "locked", "expired", "barred"}, name)
	if verdict < 0 {
		p.t.Fatalf("unknown verdict %q", name)
	}
	return identity.Verdict(verdict)
}

func (p *player) universal(who identity.Identity) string {
	return who.Realm.UniversalID(who.Name, "ou=am-config")
}
