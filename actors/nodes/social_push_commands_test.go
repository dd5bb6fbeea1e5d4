package nodes_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/idp"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/factor/phonetest"
)

// The transcript commands for identity providers and push authentication are:
//
//	providers NAME...        sets the realm's identity providers; "off" is disabled, "scripted" has a script
//	authorized [ERROR]       result: the identity provider's authorization URL
//	back [QUERY]             returns from that URL with a code and the state; QUERY overrides them
//	vouched JSON|lost|ERROR  result: the claims that the code was redeemed for
//	program                  result: the script that the node looked up
//	transformed JSON         result: the profile as a script has transformed it
//	pushed [ERROR]           result: the push message is stored and sent
//	asked NUMBER|-           sets up a pending push message from an earlier node
//	phone scan|approve|deny|NUMBER|silent|forgotten  result: the message after the phone's reaction

// storedPhone is the user's push device, as it is stored in the account.
const storedPhone = `{"uuid":"p1","deviceName":"Pixel","sharedSecret":"cHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHA=","deviceMechanismUID":"m1","deviceId":"a1","issuer":"Shop"}`

func providersOf(names ...string) (all realm.IdentityProviders) {
	for _, name := range names {
		p := realm.ProviderTemplate(realm.TypeGoogle)
		p.Name, p.ClientID, p.DiscoveryURL, p.Disabled, p.UIConfig = name, "shop", "https://provider.example/", name == "off", nil
		if name == "scripted" {
			p.TransformScript = "s1"
		}
		all = append(all, &p)
	}
	return all
}

func fakeAuthorization(a node.Authorize) node.Authorization {
	return node.Authorization{URL: "https://provider.example/?" + url.Values{"state": {a.State}, "nonce": {a.Nonce}}.Encode()}
}

// redirectReturnQuery returns the query parameters with which the browser returns from the redirect in the callbacks.
func redirectReturnQuery(asked []callback.Callback) url.Values {
	for _, c := range asked {
		address, _ := c.Out("redirectUrl").(string)
		if to, err := url.Parse(address); err == nil && address != "" {
			return url.Values{"state": to.Query()["state"], "code": {"a-code"}}
		}
	}
	return url.Values{}
}

func (r *transcriptRunner) returnFromRedirect(query string) {
	sent := redirectReturnQuery(r.callbacks)
	others, err := url.ParseQuery(query)
	if err != nil {
		r.t.Fatal(err)
	}
	maps.Copy(sent, others)
	r.request.Parameters, r.answers, r.effectResults = sent, []callback.Answer{{Type: callback.Redirect}}, nil
}

// setPushState sets up the state that a Push Sender node leaves behind.
func (r *transcriptRunner) setPushState(number string) {
	r.message = factor.PushMessage{ID: "AUTHENTICATE:1", User: "demo", Challenge: []byte("c"), Number: strings.Trim(number, "-"), Until: r.now.Add(r.duration("2m"))}
	r.decode(storedPhone, &r.message.Device)
	var err error
	if r.message.SignedToken, err = r.message.Device.SignPushToken(map[string]string{"u": "m1", "c": base64.StdEncoding.EncodeToString(r.message.Challenge)}); err != nil {
		r.t.Fatal(err)
	}
	r.add(&r.state.Shared, `{"username":"demo","pushMessageId":"AUTHENTICATE:1"}`)
	if r.message.Number != "" {
		r.add(&r.state.Shared, compactJSON(map[string]string{"pushNumberChallengeKey": number}))
	}
}

// socialOrPushResult returns the effect result that one of this file's commands specifies, or nil for another command.
func (r *transcriptRunner) socialOrPushResult(name, rest string) any {
	switch name {
	case "authorized":
		if rest != "" {
			return node.Authorization{ErrorMessage: rest}
		}
		return fakeAuthorization(r.last.(node.Authorize))
	case "vouched":
		var claims map[string]any
		if json.Unmarshal([]byte(rest), &claims) != nil {
			return node.FederatedIdentity{ErrorMessage: rest, Interrupted: rest == "lost"}
		}
		vouched, err := idp.IdentityFromClaims(r.last.(node.RedeemCredential), claims)
		if err != nil {
			r.t.Fatal(err)
		}
		vouched.Tokens = map[string]string{node.AccessToken: "a-token"}
		return vouched
	case "program":
		return script.Resolved{Program: &script.Program{Name: "S"}}
	case "transformed":
		w := r.last.(node.RunScript).Input
		return node.ScriptResult{Result: script.Result{Config: json.RawMessage(rest), Shared: w.Shared, Transient: w.Transient, Secure: w.Secure}}
	case "pushed":
		r.message = r.last.(node.Push).Message
		r.message.ID = map[bool]string{true: "REGISTER:1", false: "AUTHENTICATE:1"}[r.message.IsRegistration]
		if r.message.SignedToken != "" {
			claims, err := userPhone().VerifyMessage(r.message.SignedToken)
			r.output = fmt.Sprintf("the phone reads %s, %v\n", compactJSON(claims), err)
		}
		return node.PushResult{Message: r.message, Endpoint: "https://login.example/push", ErrorMessage: rest}
	case "phone":
		return node.PushResult{Message: r.respondFromPhone(rest)}
	}
	return nil
}

func userPhone() phonetest.Phone {
	return phonetest.Phone{Mechanism: "m1", Secret: []byte(strings.Repeat("p", 32))}
}

func (r *transcriptRunner) respondFromPhone(does string) factor.PushMessage {
	var post phonetest.Request
	var err error
	switch does {
	case "silent":
		return r.message
	case "forgotten":
		return factor.PushMessage{}
	case "scan", "scan nowhere":
		for _, c := range r.callbacks {
			if code, _ := c.Out("value").(string); code != "" {
				_, post, err = phonetest.Scan(code, map[string]string{"scan": "a1"}[does])
			}
		}
	default:
		post, err = userPhone().Respond(r.message.ID, r.message.SignedToken, map[string]any{"deny": does == "deny", "challengeResponse": does})
	}
	answered, refused := r.message.ApplyResponse(post.Token, r.now)
	if err != nil || answered.ResponseHash == "" {
		r.t.Fatalf("the phone cannot %s: %v, %v", does, err, refused)
	}
	return answered
}
