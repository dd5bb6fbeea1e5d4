package machine_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/script"
	"sojourn/actors/script/machine"
)

// fakeHost is an in-memory script.Host.
type fakeHost struct {
	users map[string]map[string][]string
	sent  []script.Request
	logs  []string
	env   map[string]string
}

func newFakeHost() *fakeHost {
	return &fakeHost{
		users: map[string]map[string][]string{"bjensen": {"mail": {"b@example.com"}, "givenName": {"Babs"}}},
		env:   map[string]string{"esv.host": "mail.example.com", "esv.port": "25", "esv.list": `["a","b"]`},
	}
}

func (h *fakeHost) SendRequest(r script.Request) (script.Response, error) {
	h.sent = append(h.sent, r)
	answer := script.Response{Status: 200, Headers: map[string][]string{"X-Test": {"yes"}}, Body: `{"echo":` + quoted(r.Body) + `,"n":` + fmt.Sprint(len(h.sent)) + `}`}
	switch {
	case strings.HasSuffix(r.URL, "/404"):
		answer.Status, answer.Body = 404, "gone"
	case strings.HasSuffix(r.URL, "/down"):
		answer.Status, answer.Body = 502, ""
	}
	return answer, nil
}

func quoted(text string) string {
	raw, _ := json.Marshal(text)
	return string(raw)
}

func (h *fakeHost) LookupUser(name string) (*script.Identity, error) {
	found, ok := h.users[name]
	if !ok {
		return nil, nil
	}
	return &script.Identity{Name: name, UniversalID: "id=" + name, Attributes: found}, nil
}

func (h *fakeHost) SearchUser(attribute, value string) (*script.Identity, error) {
	for name, user := range h.users {
		if slices.Contains(user[attribute], value) {
			return h.LookupUser(name)
		}
	}
	return nil, nil
}

func (h *fakeHost) SendEmail(m script.Mail) error {
	h.logs = append(h.logs, "mail "+m.Template+" to "+m.To)
	return nil
}

func (h *fakeHost) UpdateUser(name string, attributes map[string][]string) (*script.Identity, error) {
	if h.users[name] == nil {
		return nil, &script.Exception{Class: "com.sun.identity.idm.IdRepoException", Message: "no such user", Code: 404}
	}
	for a, values := range attributes {
		if a == "refused" {
			return nil, &script.Exception{Class: "com.sun.identity.idm.IdRepoException", Message: "refused by policy", Code: 403}
		}
		h.users[name][a] = values
	}
	return h.LookupUser(name)
}

func (h *fakeHost) Secret(label string) (string, error) {
	if label != "scripted.node.key" {
		return "", &script.Exception{Class: "org.forgerock.secrets.NoSuchSecretException", Message: "No secret"}
	}
	return "s3cret", nil
}
func (h *fakeHost) Env(name string) (string, bool) { value, ok := h.env[name]; return value, ok }
func (h *fakeHost) Log(level, text string)         { h.logs = append(h.logs, level+" "+text) }

func sampleInput() script.Input {
	return script.Input{
		Realm: "/alpha", CookieName: "iPlanetDirectoryPro",
		Shared:     map[string]any{"username": "bjensen", "objectAttributes": map[string]any{"mail": "b@example.com"}, "n": 3.0},
		Transient:  map[string]any{"both": "transient"},
		Headers:    map[string][]string{"User-Agent": {"test"}},
		Parameters: map[string][]string{"goto": {"/there"}},
		ResumeURI:  "https://login.example.com/?suspendedId=x",
		Now:        time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Seed: [32]byte{7},
	}
}

// importer is the preamble of most first-generation scripts.
const importer = `var fr = JavaImporter(org.forgerock.openam.auth.node.api, javax.security.auth.callback.TextOutputCallback,
	com.sun.identity.authentication.callbacks.HiddenValueCallback, com.sun.identity.authentication.callbacks.ScriptTextOutputCallback,
	javax.security.auth.callback.NameCallback, javax.security.auth.callback.PasswordCallback, javax.security.auth.callback.ConfirmationCallback,
	javax.security.auth.callback.ChoiceCallback, java.lang.String);
`

func answered(asked callback.Callback, values ...any) (callback.Callback, callback.Answer) {
	return asked, callback.Answer{Type: asked.Type, Values: values}
}

// TestScripts checks what scripts can do, roughly ordered by how often published scripts do it. Each script
// reports what it observed as its outcome.
func TestScripts(t *testing.T) {
	hidden, hiddenAnswer := answered(callback.NewHiddenValue("h", "initial"), "typed")
	untouched, untouchedAnswer := answered(callback.NewHiddenValue("h", "initial"), "h")
	name, nameAnswer := answered(callback.NewName("User Name", ""), "babs")
	password, passwordAnswer := answered(callback.NewPassword("Password"), "pa55")
	choice, choiceAnswer := answered(callback.NewChoice("Pick", []string{"a", "b"}, 0), 1.0)
	confirm, confirmAnswer := answered(callback.NewConfirmation(callback.Information, []string{"Yes", "No"}, 0, 0), 1.0)
	for _, tc := range []struct {
		name, text string
		next       bool
		asked      []callback.Callback
		answers    []callback.Answer
		want       string // the outcome, "asks TYPE TYPE", or "error: SUBSTRING"
	}{
		{name: "outcome", text: `outcome = "that"`, want: "that"},
		{name: "outcome in a function", text: `function f() { outcome = "that" } f()`, want: "that"},
		{name: "outcome by let", text: `let outcome = "that"`, want: "that"},
		{name: "no outcome", text: `var x = 1`, want: "error: Script must set 'outcome' to a string."},
		{name: "a number as outcome", text: `outcome = 5`, want: "error: Script must set 'outcome' to a string."},
		{name: "state that is there and not", text: `outcome = String(sharedState.get("username") !== null && sharedState.get("none") == null && sharedState.get("none") === null)`, want: "true"},
		{name: "state as properties", text: `outcome = sharedState.username + sharedState.get("objectAttributes").get("mail") + sharedState.objectAttributes.mail`, want: "bjensenb@example.comb@example.com"},
		{name: "Java's texts", text: `var u = sharedState.get("username"); outcome = String(u.equals("bjensen") && u.concat("x") === "bjensenx" && !u.isEmpty() && u.equalsIgnoreCase("BJENSEN") && u.toString() === "bjensen")`, want: "true"},
		{name: "strict comparison", text: `var u = sharedState.get("username"); outcome = u === "bjensen" ? "true" : "false"`, want: "true"},
		{name: "Action", text: importer + `action = fr.Action.goTo("a").build()`, want: "a"},
		{name: "Action over outcome", text: importer + `outcome = "b"; action = fr.Action.goTo("a").build()`, want: "a"},
		{name: "Action that was not built", text: importer + `outcome = "b"; action = fr.Action.goTo("a")`, want: "b"},
		{name: "callbacks", text: importer + `if (callbacks.isEmpty()) { action = fr.Action.send(new fr.TextOutputCallback(fr.TextOutputCallback.INFORMATION, "hi"), new fr.HiddenValueCallback("id", "v")).build() } else { outcome = "true" }`, want: "asks TextOutputCallback HiddenValueCallback"},
		{name: "callbacks as a list, without new", text: importer + `action = fr.Action.send([fr.NameCallback("Name"), fr.PasswordCallback("Password", false)]).build()`, want: "asks NameCallback PasswordCallback"},
		{name: "answers", text: `outcome = String(!callbacks.isEmpty() && callbacks.size() == 2 && callbacks.get(0).getName() + callbacks.get(1).getValue())`, asked: []callback.Callback{name, hidden}, answers: []callback.Answer{nameAnswer, hiddenAnswer}, want: "babstyped"},
		{name: "values that callbacks are given", text: `var c = javax.security.auth.callback, am = com.sun.identity.authentication.callbacks, n = new c.NameCallback("N"), p = new c.PasswordCallback("P", false), o = new c.ChoiceCallback("C", ["a", "b"], 0, false), h = new am.HiddenValueCallback("id", "");
			n.setName("ann"); p.setPassword("pw".toCharArray()); o.setSelectedIndex(1); h.setValue("v"); outcome = [n.getName(), p.getPassword().length, o.getSelectedIndexes()[0], h.getValue()].join()`, want: "ann,2,1,v"},
		{name: "random bytes", text: `var r = org.forgerock.openam.shared.security.ThreadLocalSecureRandom, into = [0, 0]; r.nextBytes(into); outcome = r.nextBytes(16).length + "-" + into.length`, want: "16-2"},
		{name: "a hidden value that nobody touched", text: `outcome = callbacks.get(0).getValue()`, asked: []callback.Callback{untouched}, answers: []callback.Answer{untouchedAnswer}, want: "h"},
		{name: "a password", text: importer + `outcome = fr.String(callbacks.get(0).getPassword()) + new java.lang.String(callbacks.get(0).getPassword())`, asked: []callback.Callback{password}, answers: []callback.Answer{passwordAnswer}, want: "pa55pa55"},
		{name: "choices", text: `outcome = callbacks.get(0).getSelectedIndexes()[0] + "-" + callbacks.get(1).getSelectedIndex()`, asked: []callback.Callback{choice, confirm}, answers: []callback.Answer{choiceAnswer, confirmAnswer}, want: "1-1"},
		{name: "a script for the browser", text: `action = org.forgerock.openam.auth.node.api.Action.send(new com.sun.identity.authentication.callbacks.ScriptTextOutputCallback("alert(1)")).build()`, want: "asks TextOutputCallback"},
		{name: "with", text: `var fr = new JavaImporter(org.forgerock.openam.auth.node.api, org.forgerock.http.protocol); with (fr) { var r = new Request(); r.setUri("x"); action = Action.goTo(String(typeof sharedState)).build() }`, want: "object"},
		{name: "an unknown class", text: `new org.example.Nothing()`, want: "error: [JavaPackage org.example.Nothing] is not a function"},
		{name: "HTTP", text: `var r = new org.forgerock.http.protocol.Request(); r.setUri("https://api.example.com/x"); r.setMethod("POST"); r.getHeaders().add("Content-Type", "application/json"); r.setEntity({a: 1});
			var got = httpClient.send(r).get(); outcome = got.getStatus().getCode() + JSON.parse(got.getEntity().getString()).echo`, want: `200{"a":1}`},
		{name: "HTTP that fails", text: `var r = new org.forgerock.http.protocol.Request(); r.setUri("https://api.example.com/404"); var a = httpClient.send(r).get().getStatus().getCode(); r.uri = "https://x/down"; outcome = a + "-" + httpClient.send(r).get().getStatus().getCode()`, want: "404-502"},
		{name: "an attribute", text: `outcome = idRepository.getAttribute(sharedState.get("username"), "mail").iterator().next() + idRepository.getAttribute("bjensen", "mail").toArray()[0]`, want: "b@example.comb@example.com"},
		{name: "an unknown user", text: `var a = idRepository.getAttribute("nobody", "mail"); outcome = String(a.isEmpty() && !a.iterator().hasNext())`, want: "true"},
		{name: "a changed attribute", text: `idRepository.setAttribute("bjensen", "mail", ["new"]); outcome = idRepository.getAttribute("bjensen", "mail").iterator().next()`, want: "new"},
		{name: "state as JSON values", text: `outcome = nodeState.get("username").asString() + nodeState.get("n").asInteger()`, want: "bjensen3"},
		{name: "state that is not there, as a JSON value", text: `nodeState.get("none").asString()`, want: "error: null"},
		{name: "headers", text: `outcome = requestHeaders.get("USER-AGENT").get(0) + requestHeaders.get("none") + requestParameters.get("goto").get(0)`, want: "testnull/there"},
		{name: "the environment", text: `outcome = systemEnv.getProperty("esv.host") + systemEnv.getProperty("none", "other") + (systemEnv.getProperty("esv.port", null, java.lang.Integer) + 1)`, want: "mail.example.comother26"},
		{name: "numbers", text: `outcome = String(java.lang.Integer.parseInt("41") + 1) + java.lang.Math.floor(1.7) + new java.lang.String(["a", "b"])`, want: "421ab"},
		{name: "a number that is none", text: `try { java.lang.Integer.parseInt("x") } catch (e) { outcome = String(e) }`, want: `JavaException: java.lang.NumberFormatException: For input string: "x"`},
		{name: "the log", text: `logger.message("a {} {}", 1, "x"); logger.error("b"); outcome = String(logger.errorEnabled())`, want: "true"},
		{name: "no session", text: `outcome = typeof existingSession`, want: "undefined"},
		{name: "a JWT", text: `var key = new javax.crypto.spec.SecretKeySpec(org.forgerock.util.encode.Base64.decode("MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="), "Hmac");
			var h = new org.forgerock.json.jose.jws.handlers.SecretHmacSigningHandler(new org.forgerock.secrets.keys.SigningKey(new org.forgerock.secrets.SecretBuilder().secretKey(key)));
			var f = new org.forgerock.json.jose.builders.JwtBuilderFactory(); var claims = f.claims().subject("bj").build();
			var jwt = f.jws(h).headers().alg(org.forgerock.json.jose.jws.JwsAlgorithm.HS256).done().claims(claims).build();
			var back = f.reconstruct(jwt, org.forgerock.json.jose.jws.SignedJwt); outcome = back.verify(h) + back.getClaimsSet().getSubject()`, want: "truebj"},
		{name: "an encrypted JWT", text: `var key = new javax.crypto.spec.SecretKeySpec("0123456789abcdef0123456789abcdef".getBytes(), "AES"), h = new org.forgerock.json.jose.jws.handlers.SecretHmacSigningHandler(new org.forgerock.secrets.keys.SigningKey(new org.forgerock.secrets.SecretBuilder().secretKey(key)));
			var f = new org.forgerock.json.jose.builders.JwtBuilderFactory(), jwt = f.jws(h).headers().alg("HS256").done().encrypt(key).headers().alg("dir").done().claims(f.claims().subject("bj").build()).build();
			var back = f.reconstruct(jwt, org.forgerock.json.jose.jwe.SignedThenEncryptedJwt).decrypt(key), other = f.jwe(key).headers().alg("dir").done().signedWith(h).headers().alg("HS256").done().claims(f.claims().subject("jj").build()).build();
			outcome = back.verify(h) + back.getClaimsSet().getSubject() + f.reconstruct(other).decrypt(key).getClaimsSet().getSubject() + f.reconstruct(other).verify(h)`, want: "truebjjjtrue"},
		{name: "a syntax error", text: "var a = 1;\nvar b = ;", want: "error: line 2"},
		{name: "a throw", text: "var a = 1;\n\nthrow new Error('no')", want: "error: line 3: Error: no"},

		{name: "goTo", next: true, text: `action.goTo("a")`, want: "a"},
		{name: "outcome in the next generation", next: true, text: `outcome = "a"`, want: "a"},
		{name: "no shared state", next: true, text: `sharedState.get("x")`, want: "error: sharedState"},
		{name: "state", next: true, text: `action.goTo(nodeState.get("username") + nodeState.getObject("objectAttributes").mail + nodeState.get("none"))`, want: "bjensenb@example.comnull"},
		{name: "two scopes", next: true, text: `nodeState.putShared("both", "shared").putShared("x", 1); action.goTo(nodeState.get("both"))`, want: "transient"},
		{name: "merged state", next: true, text: `nodeState.mergeShared({objectAttributes: {sn: "J"}}); var o = nodeState.getObject("objectAttributes"); action.goTo(o.mail + o.get("sn"))`, want: "b@example.comJ"},
		{name: "nested state", next: true, text: `nodeState.mergeShared({x: {y: 1}})`, want: "error: State must not contain nested objects"},
		{name: "asks", next: true, text: `if (callbacks.isEmpty()) { callbacksBuilder.nameCallback("Name"); callbacksBuilder.passwordCallback("Password", false); callbacksBuilder.choiceCallback("Pick", ["a"], 0, false) } else action.goTo("true")`, want: "asks NameCallback PasswordCallback ChoiceCallback"},
		{name: "callbacks win over goTo", next: true, text: `callbacksBuilder.nameCallback("Name"); action.goTo("a")`, want: "asks NameCallback"},
		{name: "an empty prompt", next: true, text: `callbacksBuilder.nameCallback("")`, want: "error: prompt must not be null or empty"},
		{name: "reads answers", next: true, text: `action.goTo(callbacks.getNameCallbacks()[0] + callbacks.getNameCallbacks().get(0) + callbacks.getPasswordCallbacks().get(0) + callbacks.getChoiceCallbacks()[0][0] + callbacks.getHiddenValueCallbacks().get("h"))`, asked: []callback.Callback{name, password, choice, hidden}, answers: []callback.Answer{nameAnswer, passwordAnswer, choiceAnswer, hiddenAnswer}, want: "babsbabspa551typed"},
		{name: "two calls", next: true, text: `var a = httpClient.send("https://x/1", {method: "POST", headers: {A: "b"}, body: {x: 1}}).get().json(); var b = httpClient.send("https://x/2", {method: "POST", body: a.n}).get(); action.goTo(String(b.ok) + b.status + b.json().n)`, want: "true2002"},
		{name: "an identity", next: true, text: `var i = idRepository.getIdentity("bjensen"); i.setAttribute("mail", ["n"]); var was = i.getAttributeValues("mail")[0]; i.store(); action.goTo(was + i.getAttributeValues("mail").get(0) + idRepository.getIdentity("none").exists())`, want: "b@example.comnfalse"},
		{name: "a refusal", next: true, text: `var i = idRepository.getIdentity("bjensen"); i.setAttribute("refused", ["n"]); try { i.store() } catch (e) { action.goTo(String(e.javaException.getCode())) }`, want: "403"},
		{name: "a library", next: true, text: `var l = require("lib"); action.goTo(l.twice("a") + l.sees)`, want: "aaundefined"},
		{name: "a missing library", next: true, text: `require("none")`, want: `error: Module "none" not found`},
		{name: "a function that AM has not", next: true, text: `action.fly("a")`, want: "error: action.fly is not a function"},
		{name: "a misspelt method of a value", next: true, text: "var all = {one: [1]};\nall['one'].frist(2)", want: "error: frist is not a function"},
		{name: "a function that is handed to another one", next: true, text: "[1].map(7)", want: "error: not a function"},
		{name: "utils", next: true, text: `action.goTo(utils.base64.encode("ab") + utils.base64.decode("YWI=") + utils.base64url.encode("??>") + utils.crypto.randomUUID().length)`, want: "YWI=abPz8-36"},
		{name: "suspends", next: true, text: `action.suspend("Go to {0}, it''s there")`, want: "suspends Go to https://login.example.com/?suspendedId=x, it's there"},
		{name: "settings of the Node Designer", next: true, text: `action.goTo(properties.a + attributes.get("a") + properties.list[1])`, want: "112"},
		{name: "a secret", next: true, text: `action.goTo(secrets.getGenericSecret("scripted.node.key").getAsUtf8())`, want: "s3cret"},
		{name: "IDM's users", next: true, text: `var u = openidm.query("managed/alpha_user", {_queryFilter: '/mail eq "b@example.com"'}, ["mail"]).result[0]; openidm.patch("managed/alpha_user/" + u._id, null, [{operation: "replace", field: "/sn", value: "J"}]); openidm.action("external/email", "sendTemplate", {templateName: "welcome", to: u.mail}); action.goTo(u.mail + openidm.read("managed/alpha_user/bjensen").sn + openidm.read("managed/alpha_user/none"))`, want: "b@example.comJnull"},
		{name: "a refused patch", next: true, text: `try { openidm.patch("managed/user/bjensen", null, [{operation: "replace", field: "refused", value: "J"}]) } catch (e) { action.goTo(String(e.javaException.getCode())) }`, want: "403"},
		{name: "JWTs by assertion", next: true, text: `var jwt = jwtAssertion.generateJwt({jwtType: "SIGNED", jwsAlgorithm: "HS256", issuer: "me", subject: "bj", audience: "you", signingKey: utils.base64.encode("0123456789abcdef0123456789abcdef"), claims: {a: 1}});
			var good = jwtValidator.validateJwtClaims({jwtType: "SIGNED", jwt: jwt, issuer: "me", signingKey: utils.base64.encode("0123456789abcdef0123456789abcdef")}), other = jwtValidator.validateJwtClaims({jwt: jwt, issuer: "you", signingKey: utils.base64.encode("0123456789abcdef0123456789abcdef")}), forged = jwtValidator.validateJwtClaims({jwt: jwt, signingKey: utils.base64.encode("1123456789abcdef0123456789abcdef")}); action.goTo(good.subject + good.a + other + forged)`, want: "bj1nullnull"},
		{name: "no IDM", next: true, text: `try { openidm.read("config/x") } catch (e) { action.goTo(String(e.javaException.getCode())) }`, want: "501"},
		{name: "maps", next: true, text: `var m = nodeState.getObject("objectAttributes"), keys = []; for (var k in m) keys.push(k); action.goTo(keys.join() + m.size() + m.containsKey("mail") + JSON.stringify(m))`, want: `mail1true{"mail":"b@example.com"}`},
		{name: "the same time and chance again", next: true, text: `action.goTo(String(Date.now()) + "-" + (Math.random() < 1) + new Date().getUTCFullYear())`, want: "1772366400000-true2026"},

		{name: "what is awaited", text: `(async () => { var x = await 1; outcome = "after " + x })()`, want: "after 1"},
		{name: "an error after an await", text: `(async () => { await 1; throw new Error("no") })()`, want: "error: line 1: Error: no"},
		{name: "a promise whose error is taken", text: `Promise.reject(1).catch(() => { outcome = "taken" })`, want: "taken"},
		{name: "promises without end", text: `(async () => { for (;;) await 1 })()`, want: "error: stopped at the time limit, after 200ms"},
		{name: "an endless loop", text: `try { for (;;) {} } catch (e) { outcome = "caught" } finally { outcome = "finally" }`, want: "error: stopped at the time limit, after 200ms"},
		{name: "recursion", text: `function f() { return f() + 1 } f()`, want: "error: stack"},
		{name: "a catastrophic expression", text: `/^(a+)+$/.test("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab")`, want: "error: stopped at the time limit, after 200ms"},
		{name: "a large text", text: `var s = "x".repeat(1e11)`, want: "error: invalid repeat count"},
		{name: "a large list", text: `var l = []; for (;;) l.push("x".repeat(1000) + l.length)`, want: "error: out of memory"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := sampleInput()
			w.SentCallbacks, w.Answers, w.NodeSettings = tc.asked, tc.answers, map[string]any{"a": "1", "list": []any{1, 2}}
			p := script.Program{Name: "S", Text: tc.text, Next: tc.next, Libraries: map[string]string{"lib": `exports.twice = function (x) { return x + x }; exports.sees = typeof nodeState`}}
			limits := machine.DefaultLimits()
			limits.Memory = 4 << 20
			if limits.Time = 10 * time.Second; strings.Contains(tc.want, "stopped at the time limit") {
				limits.Time = 200 * time.Millisecond
			}
			r, err := limits.Run(t.Context(), &p, &w, newFakeHost())
			if got := describeResult(r, err); got != tc.want && (!strings.HasPrefix(tc.want, "error") || !strings.HasPrefix(got, "error") || !strings.Contains(got, strings.TrimPrefix(strings.TrimPrefix(tc.want, "error"), ": "))) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func run(t testing.TB, p script.Program, h script.Host) (script.Result, error) {
	t.Helper()
	w := sampleInput()
	return generousLimits().Run(t.Context(), &p, &w, h)
}

// generousLimits returns limits that are generous enough for a busy machine.
func generousLimits() machine.Limits {
	l := machine.DefaultLimits()
	l.Time = time.Minute
	return l
}

func describeResult(r script.Result, err error) string {
	switch {
	case err != nil:
		if _, ok := errors.AsType[*script.Error](err); !ok {
			return "host: " + err.Error()
		}
		return "error: " + err.Error()
	case r.Suspend != nil:
		return "suspends " + r.Suspend.Message
	case r.Callbacks != nil:
		types := []string{"asks"}
		for _, c := range r.Callbacks {
			types = append(types, string(c.Type))
		}
		return strings.Join(types, " ")
	}
	return r.Outcome
}

// A script that is replayed with the same input sends the same request.
func TestReplaySendsSameRequest(t *testing.T) {
	p := script.Program{Name: "S", Next: true, Text: `httpClient.send("https://x/", {method: "POST", body: {id: utils.crypto.randomUUID(), at: Date.now(), r: Math.random()}}); action.goTo("a")`}
	var bodies []string
	for range 2 {
		h := newFakeHost()
		if _, err := run(t, p, h); err != nil {
			t.Fatal(err)
		}
		bodies = append(bodies, h.sent[0].Body)
	}
	if bodies[0] != bodies[1] || !strings.Contains(bodies[0], `"at":1772366400000`) {
		t.Errorf("sent the bodies %s, want identical ones with the input's time", bodies)
	}
}

// A script's changes to the state are returned in its result.
func TestResultContainsStateChanges(t *testing.T) {
	h := newFakeHost()
	p := script.Program{Name: "S", Text: `sharedState.put("a", {b: [1, "x"]}); sharedState.remove("n"); transientState.put("password", "p"); sharedState.get("objectAttributes").put("sn", "J"); logger.message("{}", "seen"); outcome = "true"`}
	r, err := run(t, p, h)
	if err != nil {
		t.Fatal(err)
	}
	raw, _ := json.Marshal([]any{r.Shared, r.Transient})
	if want := `[{"a":{"b":[1,"x"]},"objectAttributes":{"mail":"b@example.com","sn":"J"},"username":"bjensen"},{"both":"transient","password":"p"}]`; string(raw) != want {
		t.Errorf("got %s\nwant %s", raw, want)
	}
	if !slices.Equal(h.logs, []string{"debug seen"}) {
		t.Errorf("logged %q", h.logs)
	}
}

func BenchmarkRun(b *testing.B) {
	p := script.Program{Name: "S", Text: `outcome = sharedState.get("username") ? "true" : "false"`}
	for b.Loop() {
		if _, err := run(b, p, newFakeHost()); err != nil {
			b.Fatal(err)
		}
	}
}

// A configuration provider script returns its config variable instead of an outcome. In other scripts, config is
// an ordinary variable.
func TestConfigProviderScriptReturnsConfig(t *testing.T) {
	for _, tc := range []struct {
		name, text string
		next       bool
		want       string
	}{
		{name: "older", text: `config = {message: {en: "Hello " + nodeState.get("username").asString()}, n: nodeState.get("n"), none: undefined}`, want: `{"message":{"en":"Hello bjensen"},"n":3,"none":null}`},
		{name: "newer", next: true, text: `const config = {of: nodeState.get("objectAttributes"), list: ["a", 1, true]}`, want: `{"of":{"mail":"b@example.com"},"list":["a",1,true]}`},
		{name: "nothing", text: `outcome = "true"`, want: "error: Script must set 'config' to an object."},
		{name: "a text", text: `config = "x"`, want: "error: Script must set 'config' to an object."},
		{name: "a circle", text: `config = {}; config.config = config`, want: "error: circular reference"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := sampleInput()
			w.IsConfigProvider = true
			r, err := generousLimits().Run(t.Context(), &script.Program{Name: "S", Text: tc.text, Next: tc.next}, &w, newFakeHost())
			got := string(r.Config)
			if err != nil {
				got = "error: " + err.Error()
			}
			if wanted, fails := strings.CutPrefix(tc.want, "error: "); got != tc.want && (!fails || !strings.Contains(got, wanted)) {
				t.Errorf("got %s, want %s", got, tc.want)
			}
		})
	}
	r, err := run(t, script.Program{Name: "S", Text: `var config = {}; config.config = config; outcome = "true"`}, newFakeHost())
	if err != nil || r.Outcome != "true" || r.Config != nil {
		t.Errorf("a decision script with a variable named config: got %+v, %v; want an outcome and no configuration", r, err)
	}
}
