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

func (r *transcriptRunner) result(name, rest string) any {
	if result := r.backchannelResult(name, rest); result != nil {
		return result
	}
	if brought := r.socialOrPushResult(name, rest); brought != nil {
		return brought
	}
	who := identity.Identity{Realm: "/alpha", Name: "demo"}
	switch name {
	case "authenticated":
		verdict, user, _ := strings.Cut(rest, " ")
		result := node.AuthenticateResult{Verdict: r.verdict(verdict)}
		if result.Verdict != identity.Unknown {
			if who.Name = user; strings.HasPrefix(user, "{") {
				r.decode(user, &who)
			}
			result.Identity, result.UniversalID = who, r.universalID(who)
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
			if bound.Verdict = r.verdict(verdict); bound.Verdict == identity.Match {
				who.Name = user
				bound.Name, bound.UniversalID = user, r.universalID(who)
			}
		}
		return bound
	case "found":
		if refused, is := map[string]error{"": nil, "several": identity.ErrAmbiguous, "taken": identity.ErrNameTaken}[rest]; is {
			return node.UserResult{Rejection: refused}
		}
		rest, who.InDirectory = strings.CutSuffix(rest, " in a directory")
		r.decode(strings.NewReplacer(`"KEYS1"`, compactJSON(thingKeys(r.t, 1)), `"PHONE"`, compactJSON(storedPhone)).Replace(rest), &who)
		r.user = who
		return node.UserResult{OK: true, Identity: who, UniversalID: r.universalID(who)}
	case "changed":
		if rest == "refused" {
			return node.PasswordChanged{NewPasswordRejected: true}
		}
		result := node.PasswordChanged{Verdict: r.verdict(rest)}
		if result.Verdict == identity.Match {
			result.Identity, result.UniversalID = who, r.universalID(who)
		}
		return result
	case "stored":
		r.user = identity.Apply(r.user, r.update.Change)
		return node.UserResult{OK: true, Identity: r.user, UniversalID: r.universalID(r.user)}
	case "judged":
		return r.evaluateProof(rest)
	case "scripted":
		if !strings.HasPrefix(rest, "{") {
			return node.ScriptResult{Err: &script.Error{Script: "S", Line: 3, Text: rest}}
		}
		var came node.ScriptResult
		r.decode(rest, &came.Result)
		return came
	case "opened":
		var opened node.CookieOpened
		if rest != "" {
			opened.OK = true
			r.decode(rest, &opened.Cookie)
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
		return strings.Replace(rest, "authorities", rootCAPEM(r.t), 1)
	case "right", "wrong":
		return r.proofWithVerdict(map[string]string{"right": "match", "wrong": "mismatch"}[name])
	case "proven":
		return r.proofWithVerdict(rest)
	case "measured":
		return struct{}{}
	}
	r.t.Fatalf("unknown command %q", name)
	return nil
}

// proofWithVerdict returns a result with the given verdict for a check of demo's code or security answers.
func (r *transcriptRunner) proofWithVerdict(verdict string) node.ProofResult {
	result := node.ProofResult{Verdict: r.verdict(verdict)}
	if result.Verdict != identity.Unknown {
		result.Identity = identity.Identity{Realm: "/alpha", Name: "demo"}
		result.UniversalID = r.universalID(result.Identity)
	}
	return result
}

func (r *transcriptRunner) evaluateProof(rest string) node.ProofResult {
	if rest != "" {
		r.user = identity.Identity{Realm: "/alpha", Name: "demo"}
		r.decode(rest, &r.user)
	}
	check, err := r.proof.Verify(r.user, fmt.Sprint(r.steps))
	if err != nil {
		r.t.Fatal(err)
	}
	if change := check.Change; change != nil {
		r.output = fmt.Sprintf("stores %v\n", change.(identity.CompareAndSet).Attributes)
		r.user = identity.Apply(r.user, change)
	}
	verdict := identity.Mismatch
	if check.Valid {
		verdict = identity.Match
	}
	return node.ProofResult{Verdict: verdict, Identity: r.user, UniversalID: r.universalID(r.user)}
}

func (r *transcriptRunner) verdict(name string) identity.Verdict {
	verdict := slices.Index([]string{"mismatch", "match", "unknown", "locked", "expired", "barred"}, name)
	if verdict < 0 {
		r.t.Fatalf("unknown verdict %q", name)
	}
	return identity.Verdict(verdict)
}

func (r *transcriptRunner) universalID(who identity.Identity) string {
	return who.Realm.UniversalID(who.Name, "ou=am-config")
}
