package machine_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/callback"
	"sojourn/actors/script"
	"sojourn/internal/testenv"
)

// value runs a script, and returns its variable r as JSON, or its error.
func value(t *testing.T, next bool, text string) string {
	t.Helper()
	end := "\n;outcome = JSON.stringify([r]);"
	if next {
		end = "\n;action.goTo(JSON.stringify([r]));"
	}
	r, err := run(t, script.Program{Name: "S", Text: text + end, Next: next}, newFakeHost())
	if err != nil {
		return "error: " + err.Error()
	}
	return strings.TrimSuffix(strings.TrimPrefix(r.Outcome, "["), "]")
}

// check compares a value with PingAM's result. If want starts with "error: ", a substring of the error suffices.
func check(t *testing.T, got, want string) {
	t.Helper()
	part, fails := strings.CutPrefix(want, "error: ")
	if fails && strings.HasPrefix(got, "error: ") && strings.Contains(got, part) {
		return
	}
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestUtils checks the utils binding. The expected values come from OpenJDK 17.
func TestUtils(t *testing.T) {
	const begin = `var s = utils.crypto.subtle, b = utils.types.stringToBytes, t = utils.types.bytesToString;
		function hex(l) { var h = ""; for (var i = 0; i < l.length; i++) h += ("0" + (l[i] & 255).toString(16)).slice(-2); return h }
		function fails(f) { try { f(); return "no" } catch (e) { return String(e) } } `
	for _, tc := range []struct{ name, text, want string }{
		{"digests", `["SHA-1", "SHA-256", "SHA-384", "SHA-512"].map(function (a) { return hex(s.digest(a, b("abc"))).slice(0, 8) })`, `["a9993e36","ba7816bf","cb00753f","ddaf35a1"]`},
		{"no other digest", `[fails(function () { s.digest("MD5", b("a")) }), fails(function () { s.digest({name: "SHA-256"}, b("a")) })]`, `["InternalError: Algorithm must be one of [SHA-256, SHA-384, SHA-1, SHA-512]","InternalError: Algorithm must be one of [SHA-256, SHA-384, SHA-1, SHA-512]"]`},
		{"HMAC", `[hex(s.sign("HMAC", b("key"), b("sojourn"))), hex(s.sign({name: "HMAC", hash: "SHA-1"}, b("key"), b("sojourn")))]`, `["0cc42bdd3a86c2ff89def036abe98bc649d3cb9b5834696f5ee9de93c7e5b43e","849f00ec97c7655fe13badfd5843668001fb212a"]`},
		{"HMAC again", `(function () { var k = s.generateKey("HMAC"), m = s.sign("HMAC", k, b("a")); return [k.length, s.generateKey({name: "HMAC", hash: "SHA-512"}).length, s.verify("HMAC", k, b("a"), m), s.verify("HMAC", k, b("b"), m), s.verify("HMAC", k, b("a"), m.slice(1))] })()`, `[32,64,true,false,false]`},
		{"ECDSA", `["P-256", "P-384", "P-521"].map(function (c, i) { var h = {name: "ECDSA", hash: ["SHA-256", "SHA-384", "SHA-512"][i]}, k = s.generateKey({name: "ECDSA", namedCurve: c}), g = s.sign(h, k.privateKey, b("a")); return [k.privateKey.length, k.publicKey.length, g.length, s.verify(h, k.publicKey, b("a"), g), s.verify(h, k.publicKey, b("b"), g), s.verify(h, k.publicKey, b("a"), b("a"))] })`, `[[67,91,64,true,false,false],[80,120,96,true,false,false],[98,158,132,true,false,false]]`},
		{"a hash for another curve", `s.sign({name: "ECDSA", hash: "SHA-512"}, s.generateKey("ECDSA").privateKey, b("a"))`, `error: P-256 signs with SHA-256, not with SHA-512`},
		{"RSA signs nothing", `s.sign("RSA", b("a"), b("a"))`, `error: Algorithm must be one of [HMAC, ECDSA]`},
		{"AES", `(function () { var k = b("0123456789abcdef"), c = s.encrypt("AES", k, b("0123456789abcdefgh")); return [hex(c), t(s.decrypt("AES", k, c)), fails(function () { s.decrypt("AES", b("1123456789abcdef"), c) }).split(":")[1], fails(function () { s.decrypt("AES", k, b("a")) }).split(":")[1]] })()`, `["72727e881edcfd0100a718687909b565149a8e4edbf517e388eaf81b730612a3","0123456789abcdefgh"," javax.crypto.BadPaddingException"," javax.crypto.IllegalBlockSizeException"]`},
		{"sizes of AES", `[s.generateKey("AES").length, s.generateKey({name: "AES", length: 128}).length, fails(function () { s.generateKey({name: "AES", length: 100}) }), fails(function () { s.encrypt("AES", b("short"), b("a")) })]`, `[32,16,"InternalError: Wrong keysize: must be equal to 128, 192 or 256","JavaException: java.security.InvalidKeyException: Invalid AES key length: 5 bytes"]`},
		{"RSA", `(function () { var k = s.generateKey({name: "RSA", modulusLength: 1024}), c = s.encrypt("RSA", k.publicKey, b("é")); return [c.length, t(s.decrypt("RSA", k.privateKey, c)), fails(function () { s.decrypt("RSA", k.publicKey, c) }), fails(function () { s.encrypt("RSA", k.publicKey, new Array(118).fill(1)) })] })()`, `[128,"é","JavaException: java.security.InvalidKeyException: the key is not a private key for this algorithm","JavaException: javax.crypto.IllegalBlockSizeException: Data must not be longer than 117 bytes"]`},
		{"PBKDF2", `hex(s.deriveKey({name: "PBKDF2", hash: "SHA-1", salt: b("salt"), iterations: 2}, b("password"), 160))`, `"ea6c014dc72d6f8ccd1ed92ace1d41f0d8de8957"`},
		{"PBKDF2 without", `[fails(function () { s.deriveKey("PBKDF2", b("a"), 8) }), fails(function () { s.deriveKey({name: "PBKDF2", salt: b("a")}, b("a"), 8) }), fails(function () { s.deriveKey({name: "PBKDF2", salt: b("a"), iterations: 1e9}, b("a"), 8) })]`, `["InternalError: Salt must be provided for PBKDF2.","InternalError: Iterations must be provided for PBKDF2.","InternalError: 1000000000 iterations are too many: the maximum for this key length is 4194304"]`},
		{"bcrypt", `["U*U", "U*V"].map(function (p) { return utils.crypto.checkBcrypt("$2b$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW", p) })`, `[true,false]`},
		{"no bcrypt", `[fails(function () { utils.crypto.checkBcrypt("secret", "secret") }), fails(function () { utils.crypto.checkBcrypt("$2b$31$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW", "a") })]`, `["InternalError: Bcrypt String of length 60 required.","InternalError: bcrypt cost 31 is too high: the maximum is 13"]`},
		{"base64", `[utils.base64.encode("é"), utils.base64.encode(12), utils.base64.encode(b("??>")), utils.base64url.encode("??>"), utils.base64.atob("w6k="), utils.base64url.decodeToBytes("YQ")]`, `["w6k=","MTI=","Pz8+","Pz8-","é",[97]]`},
		{"no base64", `[fails(function () { utils.base64.decode("%%") }), fails(function () { utils.base64.decode("Pz8-") }), fails(function () { utils.base64.decode("YQ=") }), utils.base64url.decode("Pz8+"), utils.base64url.decodeToBytes("%")]`, `["InternalError: Illegal base64 character 25","InternalError: Illegal base64 character 2d","InternalError: Input byte array has wrong 4-byte ending unit",null,null]`},
		{"random numbers", `(function () { var a = new Array(64).fill(0), same = utils.crypto.getRandomValues(a) === a; return [same, a.some(function (n) { return n < -65536 }), a.some(function (n) { return n > 65536 }), a.every(function (n) { return n === (n | 0) })] })()`, `[true,true,true,true]`},
		{"an argument too many", `utils.crypto.randomUUID(1)`, `error: Can't find method org.forgerock.openam.scripting.bindings.crypto.ScriptCryptoService.randomUUID(number).`},
		{"what is no list of bytes", `[fails(function () { s.digest("SHA-1", "a") }), fails(function () { s.sign("HMAC", "key", b("a")) }), fails(function () { utils.base64.encode(null) }), fails(function () { utils.crypto.getRandomValues(3) })]`, `["InternalError: Can't find method org.forgerock.openam.scripting.bindings.crypto.ScriptSubtleCryptoService.digest(string,string).","InternalError: Can't find method org.forgerock.openam.scripting.bindings.crypto.ScriptSubtleCryptoService.sign(string,string,object).","InternalError: the value must not be null","InternalError: Can't find method org.forgerock.openam.scripting.bindings.crypto.ScriptCryptoService.getRandomValues(number)."]`},
		{"an argument too few", `s.digest("SHA-1")`, `error: digest(string).`},
	} {
		t.Run(tc.name, func(t *testing.T) { check(t, value(t, true, begin+"var r = "+tc.text), tc.want) })
	}
}

// A replayed script generates the same keys and ciphertexts.
func TestReplayGeneratesSameKeys(t *testing.T) {
	const text = `var s = utils.crypto.subtle, k = s.generateKey({name: "RSA", modulusLength: 1024}), e = s.generateKey("ECDSA"), d = [1, 2];
		var r = [k, s.encrypt("RSA", k.publicKey, d), e, s.sign("ECDSA", e.privateKey, d), s.generateKey("AES")]`
	one, two := value(t, true, text), value(t, true, text)
	if one != two || !json.Valid([]byte(one)) {
		t.Errorf("first run: %.200s\nsecond run: %.200s\nwant the same valid JSON", one, two)
	}
}

// runForCallbacks runs a script, and describes its callbacks as clients receive them.
func runForCallbacks(t *testing.T, next bool, text string) string {
	t.Helper()
	r, err := run(t, script.Program{Name: "S", Text: text, Next: next}, newFakeHost())
	if err != nil {
		return "error: " + err.Error()
	}
	var all []string
	for _, c := range r.Callbacks {
		says := []string{string(c.Type)}
		for i, entries := range [][]callback.Entry{c.Output, c.Input} {
			for _, e := range entries {
				value, _ := json.Marshal(e.Value)
				says = append(says, e.Name+[]string{"=", ":"}[i]+string(value))
			}
		}
		all = append(all, strings.Join(says, " "))
	}
	return strings.Join(all, "; ")
}

// Each callback has the same outputs and inputs as in PingAM.
func TestCallbacksMatchAM(t *testing.T) {
	const classes = `var j = javax.security.auth.callback, am = com.sun.identity.authentication.callbacks, spi = com.sun.identity.authentication.spi, fr = org.forgerock.openam.authentication.callbacks,
		A = org.forgerock.openam.auth.node.api.Action, P = org.forgerock.json.JsonValue; `
	for _, tc := range []struct{ older, newer, want string }{
		{`new j.NameCallback("N")`, `nameCallback("N")`, `NameCallback prompt="N" :""`},
		{`new j.NameCallback("N", "ann")`, `nameCallback("N", "ann")`, `NameCallback prompt="N" :"ann"`},
		{`new j.PasswordCallback("P", false)`, `passwordCallback("P", false)`, `PasswordCallback prompt="P" :""`},
		{`new j.TextInputCallback("T", "d")`, `textInputCallback("T", "d")`, `TextInputCallback prompt="T" defaultText="d" :""`},
		{`new j.TextOutputCallback(1, "m")`, `textOutputCallback(1, "m")`, `TextOutputCallback message="m" messageType="1"`},
		{`new am.ScriptTextOutputCallback("f()")`, `scriptTextOutputCallback("f()")`, `TextOutputCallback message="f()" messageType="4"`},
		{`new am.HiddenValueCallback("id", "v")`, `hiddenValueCallback("id", "v")`, `HiddenValueCallback value="v" id="id" :"id"`},
		{`new j.ChoiceCallback("C", ["a", "b"], 1, false)`, ``, `ChoiceCallback prompt="C" choices=["a","b"] defaultChoice=1 :0`},
		{``, `consentMappingCallback({name: "n", displayName: "d", icon: "i", accessLevel: "l", fields: [{title: "f"}, {}]}, "m", true)`, `ConsentMappingCallback name="n" displayName="d" icon="i" accessLevel="l" isRequired=true message="m" fields=["f",null] :false`},
		{``, `hiddenValueCallback("id")`, `error: script "S", line 1: InternalError: Can't find method org.forgerock.openam.auth.nodes.script.ScriptedCallbacksBuilder.hiddenValueCallback(string).`},
		{``, `choiceCallback("C", ["a", "b"], 1, false)`, `ChoiceCallback prompt="C" choices=["a","b"] defaultChoice=1 :1`},
		{`new j.ConfirmationCallback("Sure?", 0, 2, 3)`, `confirmationCallback("Sure?", 0, 2, 3)`, `ConfirmationCallback prompt="Sure?" messageType=0 options=[] optionType=2 defaultOption=3 :0`},
		{`new j.ConfirmationCallback(0, ["a", "b"], 1)`, `confirmationCallback(0, ["a", "b"], 1)`, `ConfirmationCallback prompt="" messageType=0 options=["a","b"] optionType=-1 defaultOption=1 :0`},
		{`new spi.MetadataCallback(P.json({a: [1]}))`, `metadataCallback({a: [1]})`, `MetadataCallback data={"a":[1]}`},
		{`new spi.RedirectCallback("https://a/", null, "POST")`, `redirectCallback("https://a/", null, "POST")`, `RedirectCallback redirectUrl="https://a/" redirectMethod="POST" trackingCookie=false`},
		{`fr.PollingWaitCallback.makeCallback().withWaitTime("5000").withMessage("w").build()`, `pollingWaitCallback("5000", "w")`, `PollingWaitCallback waitTime="5000" message="w"`},
		{`new fr.StringAttributeInputCallback("sn", "Name", "J", true)`, `stringAttributeInputCallback("sn", "Name", "J", true)`, `StringAttributeInputCallback name="sn" prompt="Name" required=true policies=[] failedPolicies=[] validateOnly=false value="J" :"J" validateOnly:false`},
		{`new fr.NumberAttributeInputCallback("n", "N", 4, false)`, `numberAttributeInputCallback("n", "N", 4, false)`, `NumberAttributeInputCallback name="n" prompt="N" required=false policies=[] failedPolicies=[] validateOnly=false value=4 :4 validateOnly:false`},
		{`new fr.BooleanAttributeInputCallback("b", "B", true, false)`, `booleanAttributeInputCallback("b", "B", true, false)`, `BooleanAttributeInputCallback name="b" prompt="B" required=false policies=[] failedPolicies=[] validateOnly=false value=true :true validateOnly:false`},
		{`new fr.ValidatedUsernameCallback("U", P.json({}), false)`, `validatedUsernameCallback("U", {}, false)`, `ValidatedCreateUsernameCallback policies={} failedPolicies=[] validateOnly=false prompt="U" :"" validateOnly:false`},
		{`new fr.ValidatedPasswordCallback("P", false, P.json({}), true)`, `validatedPasswordCallback("P", false, {}, true)`, `ValidatedCreatePasswordCallback echoOn=false policies={} failedPolicies=[] validateOnly=true prompt="P" :"" validateOnly:false`},
		{`new fr.TermsAndConditionsCallback("1", "T", "D")`, `termsAndConditionsCallback("1", "T", "D")`, `TermsAndConditionsCallback version="1" terms="T" createDate="D" :false`},
		{`new fr.KbaCreateCallback("K", ["a?"], true)`, `kbaCreateCallback("K", ["a?"], true)`, `KbaCreateCallback prompt="K" predefinedQuestions=["a?"] allowUserDefinedQuestions=true question:"" answer:""`},
		{`new fr.DeviceProfileCallback(true, false, "m")`, `deviceProfileCallback(true, false, "m")`, `DeviceProfileCallback metadata=true location=false message="m" :""`},
		{`new fr.SelectIdPCallback(P.json([{provider: "g"}]))`, `selectIdPCallback([{provider: "g"}])`, `SelectIdPCallback providers=[{"provider":"g"}] value="" :""`},
		{`new fr.ConsentMappingCallback("n", "d", "i", "l", ["f"], "m", true)`, `consentMappingCallback("n", "d", "i", "l", ["f"], "m", true)`, `ConsentMappingCallback name="n" displayName="d" icon="i" accessLevel="l" isRequired=true message="m" fields=["f"] :false`},
		{`new j.LanguageCallback()`, ``, `LanguageCallback`},
		{``, `languageCallback("de", "CH")`, `LanguageCallback Language:"de" Country:"CH"`},
		{`new fr.IdPCallback("p", "c", "r", ["s"], "n", "q", "u", ["a"], true)`, `idPCallback("p", "c", "r", ["s"], "n", "q", "u", ["a"], true)`, `IdPCallback provider="p" clientId="c" redirectUri="r" scopes=["s"] nonce="n" acrValues=["a"] request="q" acceptsJSON=true requestUri="u" token:"" token_type:""`},
	} {
		if tc.older != "" {
			if got := runForCallbacks(t, false, classes+"action = A.send("+tc.older+").build()"); got != tc.want {
				t.Errorf("%s\ngot  %s\nwant %s", tc.older, got, tc.want)
			}
		}
		if tc.newer != "" {
			if got := runForCallbacks(t, true, "callbacksBuilder."+tc.newer); got != tc.want {
				t.Errorf("%s\ngot  %s\nwant %s", tc.newer, got, tc.want)
			}
		}
	}
}

// TestBindings checks PingAM's other script bindings. Cases whose name starts with "2 " run as next-generation
// scripts.
func TestBindings(t *testing.T) {
	const begin = `function fails(f) { try { f(); return "no" } catch (e) { return String(e) } }
		var jdk = javax.security.auth.callback, http = org.forgerock.http.protocol; `
	const beginNext = `function fails(f) { try { f(); return "no" } catch (e) { return String(e) } }
		function body(r) { return httpClient.send("https://api.example.com/x", r).get().json().echo }
		var key = "0123456789abcdef0123456789abcdef0123456789ab", said = {jwtType: "SIGNED", jwsAlgorithm: "HS256", issuer: "me", subject: "bj", audience: "you", signingKey: key};
		function read(o) { var all = {jwtType: "SIGNED", issuer: "me", signingKey: key, jwt: jwtAssertion.generateJwt(said)}; for (var k in o) all[k] = o[k]; return jwtValidator.validateJwtClaims(all) } `
	for _, tc := range []struct{ name, text, want string }{
		{"a callback's setters", `(function () { var c = new jdk.NameCallback("N", "ann"); c.setName("bj"); return [c.getPrompt(), c.getDefaultName(), c.getName()] })()`, `["N","ann","bj"]`},
		{"a callback without a prompt", `new jdk.NameCallback("")`, `error: java.lang.IllegalArgumentException: prompt must not be null or empty`},
		{"a callback's arguments", `new jdk.PasswordCallback("P")`, `error: InternalError: Java constructor for "javax.security.auth.callback.PasswordCallback" with arguments "string" not found.`},
		{"a text for a truth value", `new jdk.PasswordCallback("P", "false")`, `error: InternalError: Java constructor for "javax.security.auth.callback.PasswordCallback" with arguments "string,string" not found.`},
		{"a text for a list", `new jdk.ChoiceCallback("C", "ab", 0, false)`, `error: with arguments "string,string,number,boolean" not found.`},
		{"2 a text for a list", `callbacksBuilder.stringAttributeInputCallback("sn", "Name", "", true, "ab")`, `error: ScriptedCallbacksBuilder.stringAttributeInputCallback(string,string,string,boolean,string).`},
		{"a method that a callback has not", `new jdk.NameCallback("N").getValue()`, `error: getValue`},
		{"a method that an answer has not", `fails(function () { return jdk.NameCallback("N").getPrompt().nope() })`, `"TypeError: Cannot find function nope in object jdk.NameCallback(...).getPrompt()."`},
		{"a class as a text", `[String(java.util.Arrays), String(jdk.NameCallback)]`, `["[JavaClass java.util.Arrays]","[JavaClass javax.security.auth.callback.NameCallback]"]`},
		{"a number for a callback", `[fails(function () { return new jdk.TextOutputCallback(null, "m") }), fails(function () { return new jdk.TextOutputCallback("x", "m") }), new jdk.ChoiceCallback("C", ["a", "b"], "1", true).getDefaultChoice()]`, `["InternalError: Java constructor for \"javax.security.auth.callback.TextOutputCallback\" with arguments \"null,string\" not found.","InternalError: Cannot convert x to java.lang.Integer",1]`},
		{"a list for an array", `new jdk.ChoiceCallback("C", java.util.Arrays.asList("a"), 0, false)`, `error: with arguments "string,object,number,boolean" not found.`},
		{"what all callbacks are", `[new jdk.NameCallback("N") instanceof jdk.Callback, {} instanceof jdk.Callback]`, `[true,false]`},
		{"a user that is not there", `[idRepository.getIdentity("none"), idRepository.setAttribute("none", "sn", ["x"]), idRepository.addAttribute("none", "sn", "x"), idRepository.getAttribute("none", "sn").size(), idRepository.getIdentity("bjensen").getAttribute("mail").iterator().next()]`, `[null,null,null,0,"b@example.com"]`},
		{"a session property that is null", `org.forgerock.openam.auth.node.api.Action.goTo("true").putSessionProperty("a", null)`, `error: java.lang.NullPointerException`},
		{"an address that is none", `[fails(function () { new http.Request().setUri("https://a.example/?q=a b") }), fails(function () { httpClient.send("https://a.example/") }), fails(function () { httpClient.send(new http.Request()) })]`, `["JavaException: java.net.URISyntaxException: Illegal character in query at index 22: https://a.example/?q=a b","InternalError: Can't find method org.forgerock.http.client.ChfHttpClient.send(string).","JavaException: java.lang.NullPointerException: the value must not be null"]`},
		{"an older handler for JWTs", `(function () { var j = org.forgerock.json.jose, k = new j.jws.handlers.HmacSigningHandler(java.lang.String("secret").getBytes()), f = new j.builders.JwtBuilderFactory(), t = f.jws(k).headers().alg(j.jws.JwsAlgorithm.HS256).done().claims(f.claims().sub("bj").build()).build(); return [f.reconstruct(t, j.jws.SignedJwt).verify(k), f.reconstruct(t, j.jws.SignedJwt).getHeader() instanceof j.jws.JwsHeader] })()`, `[true,true]`},
		{"a choice that is none", `new jdk.ChoiceCallback("C", ["a"], 1, false)`, `error: java.lang.IllegalArgumentException: Missing/invalid prompt/choices`},
		{"one choice of many", `new jdk.ChoiceCallback("C", ["a", "b"], 0, false).setSelectedIndexes([0, 1])`, `error: java.lang.UnsupportedOperationException`},
		{"a form", `(function () { var f = new http.Form(); f.add("a", "x y"); f.add("a", "ü&"); f.add("b", "1"); return [f.toFormString(), f.toQueryString(), String(f.get("a")), f.getFirst("a"), f.size()] })()`, `["a=x+y&a=%C3%BC%26&b=1","a=x%20y&a=%C3%BC%26&b=1","[x y, ü&]","x y",2]`},
		{"a form that is sent", `(function () { var r = new http.Request(), f = new http.Form(); r.setUri("https://api.example.com/x"); f.add("a", "x y"); f.toRequestEntity(r); return [r.getMethod(), r.getHeaders().getFirst("content-type"), JSON.parse(httpClient.send(r).get().getEntity().getString()).echo] })()`, `["POST","application/x-www-form-urlencoded","a=x+y"]`},
		{"headers", `(function () { var h = new http.Request().getHeaders(); h.add("X-A", "1"); h.add("x-a", "2"); h.put("X-B", "3"); h.remove("x-b"); return [String(h.get("X-a")), h.get("X-A").getValues().size(), h.getFirst("X-A"), h.containsKey("X-B"), h.getFirst("X-C")] })()`, `["[X-A: 1, X-A: 2]",2,"1",false,null]`},
		{"a header that is no text", `new http.Request().getHeaders().add("X-A", 5)`, `error: java.lang.IllegalArgumentException: Cannot add values for key 'X-A': 5.0`},
		{"an answer's status", `(function () { var r = new http.Request(); r.setUri("https://api.example.com/404"); var s = httpClient.send(r).get().getStatus(); return [s.getCode(), s.isSuccessful(), s.isClientError()] })()`, `[404,false,true]`},

		{"2 JSON that is sent", `[body({method: "POST", body: {a: [1, null, undefined], b: "ü"}}), body({method: "POST", body: "text"}), body({method: "POST", form: {a: "x y", b: ["1", 2], c: 3}}), body({method: "POST", body: null})]`, `["{\"a\":[1,null,null],\"b\":\"ü\"}","text","a=x+y&b=1&b=2&c=3","null"]`},
		{"2 an HTTP client by its name", `fails(function () { body({clientName: "mine"}) })`, `"InternalError: the HTTP client mine is not supported by this server"`},
		{"2 an answer", `(function () { var a = httpClient.send("https://api.example.com/404").get(); return [a.status, a.ok, a.text(), a.headers["X-Test"][0], fails(function () { a.json() }).slice(0, 34)] })()`, `[404,false,"gone","yes","JavaException: java.io.IOException"]`},
		{"2 a user of IDM", `(function () { var u = openidm.read("managed/alpha_user/bjensen", null, ["mail"]); return [Object.keys(u), u._rev.length, openidm.read("managed/alpha_user/none")] })()`, `[["_id","_rev","mail"],16,null]`},
		{"2 versions of IDM", `(function () { var p = "managed/alpha_user/bjensen", u = openidm.read(p), ops = [{operation: "replace", field: "/sn", value: "J"}], v = openidm.patch(p, u._rev, ops); return [u._rev === openidm.read(p)._rev, v._rev === openidm.read(p)._rev, v.sn, fails(function () { openidm.patch(p, u._rev, ops) }).slice(0, 60)] })()`, `[false,true,"J","JavaException: org.forgerock.openam.scripting.wrappers.Resou"]`},
		{"2 a user that is stored whole", `(function () { var p = "managed/alpha_user/bjensen", u = openidm.read(p); u.description = "new"; var v = openidm.update(p, null, u); return [v.description, v.mail, v.accountStatus] })()`, `["new","b@example.com","active"]`},
		{"2 a password", `[fails(function () { openidm.patch("managed/alpha_user/bjensen", null, [{operation: "replace", field: "/password", value: "x"}]) }), fails(function () { idRepository.getIdentity("bjensen").setAttribute("Password", ["x"]).store() }), openidm.read("managed/alpha_user/bjensen").password]`, `["JavaException: org.forgerock.openam.scripting.wrappers.ResourceExceptionScriptAdapter: a password is not a script's to change","JavaException: com.sun.identity.idm.IdRepoException: a password is not a script's to change",null]`},
		{"2 a mail to nobody", `fails(function () { openidm.action("external/email", "sendTemplate", {templateName: "welcome"}) })`, `"JavaException: org.forgerock.openam.scripting.wrappers.ResourceExceptionScriptAdapter: an email requires the fields templateName and to"`},
		{"2 queries of IDM", `['userName eq "bjensen"', '/mail eq "b@example.com" and givenName eq "Babs"', '(mail eq "b@example.com") and (givenName eq "Bob")', 'givenName eq "babs " AND _id eq "bjensen"', "userName eq 'none' or /mail eq 'b@example.com' or uid eq 'bjensen'", 'uid eq "bjensen" and (sn pr or givenName sw "Ba") and !(mail co "nobody")', 'userName eq "a\\"b"', 'mail eq "b@example.com" and ', 'userName sw "b"', '(uid eq "bjensen"', 'n gt 5', ''].map(function (q) { try { return openidm.query("managed/user", {_queryFilter: q}).resultCount } catch (e) { return e.javaException.getCode() } })`, `[1,1,0,1,1,1,0,501,501,501,501,501]`},
		{"2 what IDM is not here", `[fails(function () { openidm.create("managed/alpha_user", null, {}) }), fails(function () { openidm.query("managed/alpha_user", {_queryFilter: "true"}) })]`, `["JavaException: org.forgerock.openam.scripting.wrappers.ResourceExceptionScriptAdapter: creating managed/alpha_user is not supported: this server emulates IDM only for users and emails","JavaException: org.forgerock.openam.scripting.wrappers.ResourceExceptionScriptAdapter: the query true, which does not select users with \"eq\", is not supported: this server emulates IDM only for users and emails"]`},
		{"2 JWTs", `[Object.keys(read({})).sort(), read({}).subject, read({subject: "ann"}), read({issuer: "you"}), read({signingKey: "1" + key.slice(1)}), read({signingKey: undefined, verificationKey: utils.types.stringToBytes(key)}).audience]`, `[["audience","expirationTime","issuedAt","issuer","jwtId","subject"],"bj",null,null,null,["you"]]`},
		{"2 JWTs that are encrypted", `["SIGNED_THEN_ENCRYPTED", "ENCRYPTED_THEN_SIGNED"].map(function (way) { said.jwtType = way; said.encryptionKey = utils.base64.encode("0123456789abcdef0123456789abcdef"); return [jwtAssertion.generateJwt(said).split(".").length, read({jwtType: way, encryptionKey: said.encryptionKey}).subject] })`, `[[5,"bj"],[3,"bj"]]`},
		{"2 what a JWT says", `(said.validityMinutes = 2, said.claims = {n: 5}, function (c) { return [String(c.audience), c.issuedAt.getTime(), c.expirationTime.getTime(), String(c.n), said.validityMinutes = undefined, read({}).expirationTime - 0] })(read({}))`, `["[you]",1772366400000,1772366520000,"5",null,1772366400000]`},
		{"2 JWTs that have ended", `(said.validityMinutes = -1, read({}))`, `null`},
		{"2 a JWT of no kind", `(said.jwtType = "X", fails(function () { jwtAssertion.generateJwt(said) }))`, `"InternalError: No enum constant of jwtType: X"`},
		{"2 the journey", `[journey.name(), journey.identityResource(), journey.innerJourney(), journey.mustRun()]`, `["","managed/user",false,false]`},
		{"2 languages", `[locales.getLocalizedMessage({en: "Hi", de: "Hallo"}), locales.getLocalizedMessage({fr: "Salut"}), locales.getLocalizedMessage({})]`, `["Hi","Salut",null]`},
		{"2 caches", `[cacheManager.exists("a"), cacheManager.named("a")]`, `[false,null]`},
		{"2 what is not there", `[fails(function () { emailService.send("a", "b", "c") }), fails(function () { policy.evaluate({}, "a", [], {}) }), fails(function () { callbacksBuilder.httpCallback("a", "b", "c") }), fails(function () { action.withIdentifiedAgent("a") })]`, `["InternalError: emailService.send, other than openidm.action(\"external/email\", \"sendTemplate\", …), is not supported by this server","InternalError: policy.evaluate is not supported by this server","InternalError: HttpCallback is not supported by this server","InternalError: an agent as an identity is not supported by this server"]`},
		{"2 what takes a list, or an object", `[fails(function () { idRepository.getIdentity("bjensen").setAttribute("sn", "x") }), fails(function () { httpClient.send("https://a/", "x") }), fails(function () { action.withMaxIdleTime(null) })]`, `["InternalError: Can't find method org.forgerock.openam.scripting.api.identity.ScriptedIdentityScriptWrapper.setAttribute(string,string).","InternalError: Can't find method org.forgerock.openam.scripting.wrappers.HttpClientScriptWrapper.send(string,string).","InternalError: Can't find method org.forgerock.openam.auth.nodes.script.ActionWrapper.withMaxIdleTime(null)."]`},
		{"2 minutes", `[fails(function () { action.withMaxSessionTime(0) }), fails(function () { action.withMaxIdleTime("x") }), fails(function () { action.suspend("m", null, -1) })]`, `["InternalError: withMaxSessionTime: the number of minutes must be greater than 0","InternalError: Cannot convert x to java.lang.Integer","InternalError: suspend: the number of minutes must be greater than 0"]`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			text, next := begin, strings.HasPrefix(tc.name, "2 ")
			if next {
				text = beginNext
			}
			check(t, value(t, next, text+"var r = "+tc.text), tc.want)
		})
	}
}

// TestJavaURIsUUIDsDigestsAndEncodings checks Java's URIs, UUIDs, digests and encodings. The expected values come from Rhino 1.7.14 on Java
// 17.
func TestJavaURIsUUIDsDigestsAndEncodings(t *testing.T) {
	const begin = `function fails(f) { try { f(); return "no" } catch (e) { return String(e) } } function b(x) { return new java.lang.String(x).getBytes() } `
	for _, tc := range []struct{ name, text, want string }{
		{"parts of an address", `["https://u:p@a.example:8443/p%20q?x=%20y#f%20g", "mailto:x@y", "//a/b"].map(function (a) { var i = new java.net.URI(a); return [i.getScheme(), i.getUserInfo(), i.getHost(), i.getPort(), i.getPath(), i.getRawQuery(), i.getQuery(), i.getFragment()].join("|") })`, `["https|u:p|a.example|8443|/p q|x=%20y|x= y|f g","mailto|||-1||||","||a|-1|/b|||"]`},
		{"no address", `["https://a/b c", "https://a/%zz", "https://a/<b>"].map(function (a) { return fails(function () { new java.net.URI(a) }) }).concat(fails(function () { java.net.URI.create("a b") }), fails(function () { new java.net.URL("x") }))`, `["JavaException: java.net.URISyntaxException: Illegal character in path at index 11: https://a/b c","JavaException: java.net.URISyntaxException: Malformed escape pair at index 10: https://a/%zz","JavaException: java.net.URISyntaxException: Illegal character in path at index 10: https://a/<b>","JavaException: java.lang.IllegalArgumentException: Illegal character in path at index 1: a b","JavaException: java.net.MalformedURLException: no protocol: x"]`},
		{"a URL", `(function (u) { return [u.getProtocol(), u.getHost(), u.getPort(), u.getFile(), u.getRef(), u.getDefaultPort()] })(new java.net.URL("https://a.example:8443/p?x=1#f"))`, `["https","a.example",8443,"/p?x=1","f",443]`},
		{"a short UUID", `[String(java.util.UUID.fromString("1-2-3-4-5")), String(new java.util.UUID(1, -2)), java.util.UUID.fromString("6ba7b810-9dad-11d1-80b4-00c04fd430c8").hashCode()]`, `["00000001-0002-0003-0004-000000000005","00000000-0000-0001-ffff-fffffffffffe",963287497]`},
		{"bytes for a seed", `(function (a) { new java.util.Random(7).nextBytes(a); return java.util.Arrays.toString(a) })(java.lang.reflect.Array.newInstance(java.lang.Byte.TYPE, 6))`, `"[-103, 23, 15, -69, 24, 52]"`},
		{"lines of MIME", `(function (m, t) { return [m.getMimeEncoder().encodeToString(b(t)).indexOf("\r\n"), String(new java.lang.String(m.getMimeDecoder().decode("Y W\nI=")))] })(java.util.Base64, new Array(60).join("ab"))`, `[76,"ab"]`},
		{"further digests", `["SHA-512/256", "SHA3-256"].map(function (n) { return java.util.Base64.getEncoder().encodeToString(java.security.MessageDigest.getInstance(n).digest(b("a"))).slice(0, 8) })`, `["RV5RiCS8","gAhL8vug"]`},
		{"a charset that is none", `java.net.URLEncoder.encode("a", "NOPE")`, `script "S", line 1: JavaException: java.io.UnsupportedEncodingException: NOPE`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := runForJSON(t, begin+"var r = "+tc.text, false); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}

// The function that a script passes to suspend runs after the rest of the script.
func TestSuspendFunctionRunsAfterScript(t *testing.T) {
	for _, p := range []script.Program{
		{Name: "newer", Next: true, Text: `action.suspend("see {0}", function (at) { nodeState.putShared("at", later + at) }); var later = "x "`},
		{Name: "older", Text: `var api = org.forgerock.openam.auth.node.api;
			action = api.Action.suspend(function (at) { sharedState.put("at", later + at); return api.SuspendedTextOutputCallback.info("see " + at) }).build(); var later = "x "`},
	} {
		r, err := run(t, p, newFakeHost())
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Shared["at"]; got != "x "+sampleInput().ResumeURI || r.Suspend == nil || r.Suspend.Message != "see "+sampleInput().ResumeURI {
			t.Errorf("%s: got the shared value %q and the suspension %+v", p.Name, got, r.Suspend)
		}
	}
}

// An email is sent to each of its recipients.
func TestMail(t *testing.T) {
	h := newFakeHost()
	text := `openidm.action("external/email", "sendTemplate", {templateName: "hi", to: ["a@x", '"B, b" <b@x>'], cc: "c@x, d@x", bcc: null}); outcome = "true"`
	if _, err := run(t, script.Program{Name: "S", Text: text, Next: true}, h); err != nil {
		t.Fatal(err)
	}
	if want := []string{"mail hi to a@x", `mail hi to "B, b" <b@x>`, "mail hi to c@x", "mail hi to d@x"}; !slices.Equal(h.logs, want) {
		t.Errorf("sent %q, want %q", h.logs, want)
	}
}

// An RSA-signed JWT is created with a JWK, and validated with the public key in the form that PingAM's
// documentation uses.
func TestSignedByRSA(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	private, err := json.Marshal(jose.JSONWebKey{Key: key})
	if err != nil {
		t.Fatal(err)
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	const text = `var jwt = jwtAssertion.generateJwt({jwtType: "SIGNED", jwsAlgorithm: "RS256", issuer: "me", subject: "bj", privateKey: PRIVATE});
		function read(key) { return jwtValidator.validateJwtClaims({jwtType: "SIGNED", jwt: jwt, issuer: "me", signingKey: key}) }
		var r = [read(PUBLIC).subject, read(utils.base64.encode("0123456789abcdef0123456789abcdef"))]`
	for _, made := range []string{string(private), "JSON.stringify(" + string(private) + ")"} {
		check(t, value(t, true, strings.NewReplacer("PRIVATE", made, "PUBLIC", `"`+base64.StdEncoding.EncodeToString(public)+`"`).Replace(text)), `["bj",null]`)
	}
}
