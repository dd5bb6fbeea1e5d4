package machine_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"sojourn/actors/script"
)

// runForJSON runs a script, and returns its variable r as JSON, or the text of its error.
func runForJSON(t *testing.T, text string, next bool) string {
	t.Helper()
	w := sampleInput()
	w.Shared["text"], w.Shared["list"], w.Shared["map"] = "a.b|c.d,,", []any{"b", "a"}, map[string]any{"mail": "a@example.com", "n": 5.0}
	r, err := generousLimits().Run(t.Context(), &script.Program{Name: "S", Text: text + "\n;nodeState.putShared('r', JSON.stringify([r])); outcome = 'true'", Next: next}, &w, newFakeHost())
	if err != nil {
		return err.Error()
	}
	left, _ := r.Shared["r"].(string)
	var one []json.RawMessage
	if err := json.Unmarshal([]byte(left), &one); err != nil || len(one) != 1 {
		t.Fatalf("cannot decode the script's result %q: %v", left, err)
	}
	return string(one[0])
}

// First-generation scripts get Java values from Java APIs. The expected values come from Rhino 1.7.14 on Java 17.
func TestJava(t *testing.T) {
	for _, tc := range []struct{ name, text, want string }{
		{"a text has Java's methods first", `var v = sharedState.get("text"); var r = [v.split(",").length, v.split("[.]", 2)[1], v.replaceAll("[.|]", ""), v.charAt(0), v.length(), typeof v]`, `[1,"b|c.d,,","abcd,,",97,9,"object"]`},
		{"and JavaScript's behind them", `var v = sharedState.get("text"); var r = [v.slice(0, 3), v.search("c"), v.match(/[a-z]/g).length]`, `["a.b",4,4]`},
		{"the same text from two places", `var r = [sharedState.get("username") == new java.lang.String("bjensen"), sharedState.get("username") == "bjensen"]`, `[true,true]`},
		{"a text of JavaScript keeps its methods", `var r = [String(sharedState.get("text")).split(",").length, "abc".charAt(0)]`, `[3,"a"]`},
		{"the length of an empty text", `sharedState.put("e", ""); var e = sharedState.get("e"); var r = [e.length(), sharedState.get("e").length() == 0, new java.lang.String(" ").trim().length(), (e).length() > 0, !e, {length: function () { return 7 }}.length()]`, `[0,true,0,false,true,7]`},
		{"the length of nothing", `sharedState.get("none").length()`, `script "S", line 1: TypeError: cannot read property 'length' of null`},
		{"Java's values in JSON", `var r = JSON.stringify({id: java.util.UUID.fromString("1-2-3-4-5"), at: java.time.Instant.EPOCH, on: new java.util.Date(0), b: new java.lang.StringBuilder("x")})`, `"{\"id\":\"00000001-0002-0003-0004-000000000005\",\"at\":\"1970-01-01T00:00:00Z\",\"on\":\"Thu Jan 01 00:00:00 UTC 1970\",\"b\":\"x\"}"`},
		{"numbers of a JsonValue", `var j = new org.forgerock.json.JsonValue(sharedState.get("map")); var r = [String(j.get("n")), j.get("n").asInteger(), j.get("none").isNull(), String(j)]`, `["5",5,true,"{ \"mail\": \"a@example.com\", \"n\": 5 }"]`},
		{"an hour that clocks pass over", `var z = java.time.ZonedDateTime.of(2024, 3, 31, 1, 30, 0, 0, java.time.ZoneId.of("Europe/Berlin")); var r = String(z.plusHours(1))`, `"2024-03-31T03:30+02:00[Europe/Berlin]"`},
		{"both ends of a queue", `var q = new java.util.ArrayDeque(); q.push("a"); q.offerLast("b"); var s = new java.util.Stack(); s.push("a"); s.push("b"); var r = [q.peekLast(), q.pollFirst(), q.pollLast(), q.pollLast(), s.search("a"), s.search("z")]`, `["b","a","b",null,2,-1]`},
		{"signs in JSON", `var r = JSON.stringify(new java.lang.String("ab").toCharArray())`, `"[\"a\",\"b\"]"`},
		{"a replacement that is none", `new java.lang.String("a").replaceAll("a", "$")`, `script "S", line 1: JavaException: java.lang.IllegalArgumentException: Illegal group reference`},
		{"what the last match has found", `/(a)/.exec("a"); RegExp.$1`, `script "S", line 1: InternalError: RegExp.$1 is not supported: use the result of exec or match`},
		{"a pattern that splits", `var r = java.util.regex.Pattern.compile("A", java.util.regex.Pattern.CASE_INSENSITIVE).split("1a2A3").length`, `3`},
		{"a text for bytes", `java.security.MessageDigest.getInstance("SHA-1").digest("abc")`, `script "S", line 1: InternalError: Can't find method java.security.MessageDigest.digest(string).`},
		{"a list", `var l = sharedState.get("list"), r = [String(l), l.size(), l[1], Array.isArray(l), l.contains("a"), JSON.stringify(l)]`, `["[b, a]",2,"a",false,true,"[\"b\",\"a\"]"]`},
		{"a place in a list", `var l = new java.util.ArrayList(); l.add("a"); l.add(0, "b"); var r = [String(l), l.remove(0), String(l), l.remove("a"), l.isEmpty()]`, `["[b, a]","b","[a]",true,true]`},
		{"beyond a list", `new java.util.ArrayList().get(0)`, `script "S", line 1: JavaException: java.lang.IndexOutOfBoundsException: Index 0 out of bounds for length 0`},
		{"a list that is fixed", `java.util.Arrays.asList("a").add("b")`, `script "S", line 1: JavaException: java.lang.UnsupportedOperationException: null`},
		{"a set in the order of its hashes", `var s = new java.util.HashSet(); ["delta", "b", "a", "zz", "charlie"].forEach(function (x) { s.add(x) }); var r = String(s)`, `"[zz, a, b, delta, charlie]"`},
		{"a set that has grown", `var s = new java.util.HashSet(); for (var i = 0; i < 20; i++) s.add("k" + i); var r = String(s)`, `"[k0, k1, k2, k3, k4, k5, k11, k6, k10, k7, k13, k8, k12, k9, k15, k14, k17, k16, k19, k18]"`},
		{"a map", `var m = sharedState.get("map"); var r = [String(m), m.mail, m.get("mail"), m.none, m.get("none"), "mail" in m, Object.keys(m), m.n + 1]`, `["{mail=a@example.com, n=5}","a@example.com","a@example.com",null,null,true,["mail","n"],6]`},
		{"a map in the order of its hashes", `var m = new java.util.HashMap(); ["delta", "b", "a", "zz", "charlie"].forEach(function (x) { m.put(x, x.length) }); var r = String(m)`, `"{zz=2.0, a=1.0, b=1.0, delta=5.0, charlie=7.0}"`},
		{"a sorted map", `var m = new java.util.TreeMap(); m.put("b", "1"); m.put("a", "2"); var r = [String(m), m.firstKey(), String(m.firstEntry()), String(m.headMap("b")), String(m.descendingMap())]`, `["{a=2, b=1}","a","a=2","{a=2}","{b=1, a=2}"]`},
		{"functions for maps", `var m = new java.util.LinkedHashMap(); m.put("a", "x"); m.computeIfAbsent("b", function (k) { return k + "1" }); m.merge("a", "y", function (a, b) { return a + b }); var r = String(m)`, `"{a=xy, b=b1}"`},
		{"numbers as texts", `var l = new java.util.ArrayList(); [new java.lang.Integer(5), 5, 1.5, 1e10, 1e-5, 123456789, -0].forEach(function (n) { l.add(n) }); var r = String(l)`, `"[5, 5.0, 1.5, 1.0E10, 1.0E-5, 1.23456789E8, -0.0]"`},
		{"a stream", `var r = sharedState.get("list").stream().map(function (x) { return x + "!" }).sorted().collect(java.util.stream.Collectors.joining(","))`, `"a!,b!"`},
		{"a method that Java has not so", `"a".contains("b", "c")`, `script "S", line 1: InternalError: Can't find method java.lang.String.contains(string,string).`},
		{"an exception", `try { java.lang.Integer.parseInt("x") } catch (e) { var r = [e.name, e.message, e.javaException instanceof java.lang.NumberFormatException, e.javaException.getMessage()] }`, `["JavaException","java.lang.NumberFormatException: For input string: \"x\"",true,"For input string: \"x\""]`},
		{"an exception that a script throws", `try { throw new java.lang.IllegalStateException("no") } catch (e) { var r = [String(e), e.getMessage(), e instanceof java.lang.RuntimeException] }`, `["java.lang.IllegalStateException: no","no",true]`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := runForJSON(t, tc.text, false); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}

// TestClasses checks the Java classes that scripts use. The expected values come from Rhino.
func TestClasses(t *testing.T) {
	for _, tc := range []struct{ name, text, want string }{
		{"formats", `var f = java.lang.String.format, r = [f("%05d|%,d|%x", new java.lang.Integer(42), new java.lang.Long(1234567), new java.lang.Integer(255)), f("%.2f|%8.2f|%e", 1.005, 2.5, 12345.678), f("%2$s %1$s", "a", "b")]`, `["00042|1,234,567|ff","1.01|    2.50|1.234568e+04","b a"]`},
		{"a format that Java refuses", `java.lang.String.format("%d", 5)`, `script "S", line 1: JavaException: java.util.IllegalFormatConversionException: d != java.lang.Double`},
		{"numbers of any size", `var B = java.math.BigInteger, D = java.math.BigDecimal, r = [String(new B("123456789012345678901234567890").add(B.ONE)), String(new D("1.255").setScale(2, java.math.RoundingMode.HALF_UP)), String(new D("10").divide(new D("4"))), new D("2.50").compareTo(new D("2.5"))]`, `["123456789012345678901234567891","1.26","2.5",0]`},
		{"decimal formats", `var F = java.text.DecimalFormat, r = [new F("#,##0.00").format(1234.5), new F("000").format(7), new F("0.#").format(2.55), new F("#%").format(0.25)]`, `["1,234.50","007","2.5","25%"]`},
		{"messages", `var r = java.text.MessageFormat.format("it''s {0}, {1}", "x", 1234.5)`, `"it's x, 1,234.5"`},
		{"a digest in pieces", `var d = java.security.MessageDigest.getInstance("SHA-1"), b = function (t) { return new java.lang.String(t).getBytes() }; d.update(b("pass")); d.update(b("word")); var r = String(new java.math.BigInteger(1, d.digest()).toString(16))`, `"5baa61e4c9b93f3f0682250b6cf8331b7ee68fd8"`},
		{"an unknown digest", `java.security.MessageDigest.getInstance("NONE")`, `script "S", line 1: JavaException: java.security.NoSuchAlgorithmException: NONE MessageDigest not available`},
		{"Base64", `var b = java.util.Base64, v = new java.lang.String("a?>b").getBytes(), r = [b.getEncoder().encodeToString(v), b.getUrlEncoder().encodeToString(v), b.getUrlEncoder().withoutPadding().encodeToString(v), String(new java.lang.String(b.getDecoder().decode("YT8+Yg==")))]`, `["YT8+Yg==","YT8-Yg==","YT8-Yg","a?>b"]`},
		{"the same chance for a seed", `var n = new java.util.Random(42), r = [n.nextInt(100), n.nextInt(100), n.nextInt(), n.nextBoolean()]`, `[30,63,-1360544799,false]`},
		{"addresses", `var u = new java.net.URI("https://a.example:8443/p?x=1#f"), r = [u.getHost(), u.port, u.path, u.getQuery(), java.net.URLEncoder.encode("it's (a)~!", "UTF-8"), java.net.URLDecoder.decode("a+b%26c%C3%A9", "UTF-8")]`, `["a.example",8443,"/p","x=1","it%27s+%28a%29%7E%21","a b&cé"]`},
		{"patterns", `var m = java.util.regex.Pattern.compile("(\\d+)-(?<w>\\w+)").matcher("12-ab 3-c"), r = []; while (m.find()) r.push(m.group(1), m.group("w"), m.start())`, `["12","ab",0,"3","c",6]`},
		{"moments", `var I = java.time.Instant, r = [String(I.ofEpochMilli(1500)), String(I.EPOCH.plus(2, java.time.temporal.ChronoUnit.DAYS)), String(I.EPOCH.atZone(java.time.ZoneId.of("Europe/Berlin"))), I.parse("2023-11-14T22:13:20Z").toEpochMilli()]`, `["1970-01-01T00:00:01.500Z","1970-01-03T00:00:00Z","1970-01-01T01:00+01:00[Europe/Berlin]",1700000000000]`},
		{"dates", `var D = java.time.LocalDate, r = [String(D.parse("2024-01-31").plusMonths(1)), String(D.of(2024, 2, 29).plusYears(1)), java.time.Period.between(D.of(2000, 6, 15), D.of(2024, 6, 14)).getYears(), D.parse("2024-01-31").format(java.time.format.DateTimeFormatter.ofPattern("EEEE, d MMMM uuuu"))]`, `["2024-02-29","2025-02-28",23,"Wednesday, 31 January 2024"]`},
		{"dates near others", `var D = java.time.LocalDate.of(2024, 1, 31), A = java.time.temporal.TemporalAdjusters, r = [String(D.with(A.next(java.time.DayOfWeek.valueOf("MONDAY")))), String(D.with(A.previousOrSame(java.time.DayOfWeek.WEDNESDAY))), String(java.time.YearMonth.parse("2024-02").atEndOfMonth()), java.time.Period.parse("P1Y2M3D").getMonths()]`, `["2024-02-05","2024-01-31","2024-02-29",2]`},
		{"maps without capital letters, and changed as a whole", `var m = new java.util.TreeMap(java.lang.String.CASE_INSENSITIVE_ORDER); m.put("A", 1); var n = m.clone(); n.replaceAll(function (key, value) { return value + 1 }); var r = [m.get("a"), n.get("a")]`, `[1,2]`},
		{"a date that is none", `java.time.LocalDate.of(2024, 2, 30)`, `script "S", line 1: JavaException: java.time.DateTimeException: Invalid date 'FEBRUARY 30'`},
		{"how long", `var D = java.time.Duration, r = [String(D.ofMinutes(90)), String(D.ofMillis(1500)), D.parse("PT15M").toMillis(), D.ofHours(2).toMinutes()]`, `["PT1H30M","PT1.5S",900000,120]`},
		{"Java's date", `var d = new java.util.Date(0), f = new java.text.SimpleDateFormat("yyyy-MM-dd HH:mm z"); f.setTimeZone(java.util.TimeZone.getTimeZone("Europe/Berlin")); var r = [f.format(d), f.parse("1970-01-02 01:00 CET").getTime()]; d.time = 7000; r.push(d.getTime())`, `["1970-01-01 01:00 CET",86400000,7000]`},
		{"a calendar", `var C = java.util.Calendar, c = new java.util.GregorianCalendar(2024, 0, 31); c.add(C.MONTH, 1); var r = [c.get(C.DAY_OF_MONTH), c.get(C.MONTH)]`, `[29,1]`},
		{"a language that is not there", `new java.text.SimpleDateFormat("d MMMM", java.util.Locale.GERMANY)`, `script "S", line 1: JavaException: java.lang.UnsupportedOperationException: month and day names are available only in English, not in de_DE`},
		{"a class that is not there", `new java.util.concurrent.locks.ReentrantLock()`, `script "S", line 1: TypeError: [JavaPackage java.util.concurrent.locks.ReentrantLock] is not a function, it is object.`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := runForJSON(t, tc.text, false); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}

// Next-generation scripts get JavaScript strings, and maps that print as JSON.
func TestNextGenerationScriptsGetJavaScriptValues(t *testing.T) {
	for _, tc := range []struct{ name, text, want string }{
		{"a text", `var v = nodeState.get("text"); var r = [typeof v, v === "a.b|c.d,,", v.split(",").length]`, `["string",true,3]`},
		{"an object that was put", `nodeState.putShared("a", {x: 1, all: [1]}); var r = [String(nodeState.get("a")), String(nodeState.getObject("a"))]`, `["[object Object]","{ \"x\": 1.0, \"all\": [ 1.0 ] }"]`},
		{"numbers of the state", `nodeState.mergeShared({objectAttributes: {age: 5}}); var r = [String(nodeState.getObject("map")), String(nodeState.get("objectAttributes"))]`, `["{ \"mail\": \"a@example.com\", \"n\": 5.0 }","{ \"mail\": \"b@example.com\", \"age\": 5.0 }"]`},
		{"maps in a list", `var l = new java.util.ArrayList(); l.add(nodeState.get("map")); var r = String(l)`, `"[{mail=a@example.com, n=5.0}]"`},
		{"the log's name", `var r = logger.getName()`, `"scripts.AUTHENTICATION_TREE_DECISION_NODE..(S)"`},
		{"a type of the environment", `var r = [systemEnv.getProperty("none", "false", "boolean"), systemEnv.getProperty("none", "a,b", "array").size(), systemEnv.getProperty("esv.port", null, java.lang.Integer) + 1]`, `[false,2,26]`},
		{"a value that is not of its type", `var r = ["number", "object"].map(function (type) { try { systemEnv.getProperty("none", "x", type) } catch (e) { return String(e) } })`, `["InternalError: Property resolution failed","InternalError: Property resolution failed"]`},
		{"numbers of JSON", `var r = String(systemEnv.getProperty("none", '{"a":1}', "object"))`, `"{ \"a\": 1 }"`},
		{"an error of Java", `try { java.lang.Integer.parseInt("x") } catch (e) { var r = [String(e), typeof e.javaException, String(e.rhinoException)] }`, `["InternalError: For input string: \"x\"","undefined","java.lang.NumberFormatException: For input string: \"x\""]`},
		{"a value that was forgotten", `nodeState.putShared("a")`, `script "S", line 1: InternalError: Can't find method org.forgerock.openam.auth.node.api.NodeState.putShared(string).`},
		{"keys", `var r = [secrets.getSigningKey("scripted.node.key").getAsUtf8(), secrets.getGenericSecret("scripted.node.key").getAsBytes().length]`, `["s3cret",6]`},
		{"a type that is none", `systemEnv.getProperty("none", "x", "colour")`, `script "S", line 1: InternalError: Unsupported return type: colour`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := runForJSON(t, tc.text, true); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}

// Placeholders in log messages are filled in as PingAM's loggers do.
func TestLog(t *testing.T) {
	h := newFakeHost()
	text := `logger.error("a {} {}", "x"); logger.error("b {}", ["y", 5]); logger.error("c \\{} {}", 1); logger.error("d \\\\{}", "z");
		try { java.lang.Integer.parseInt("x") } catch (e) { logger.error("e {}", e) }`
	if _, err := run(t, script.Program{Name: "S", Text: text + `outcome = "true"`}, h); err != nil {
		t.Fatal(err)
	}
	if want := []string{"error a x {}", "error b y", "error c {} 1.0", `error d \z`, "error e {}"}; !slices.Equal(h.logs, want) {
		t.Errorf("logged %q, want %q", h.logs, want)
	}
}

// Syntax that PingAM's engine (Rhino) accepts works, even where QuickJS does not support it.
func TestSyntax(t *testing.T) {
	for _, tc := range []struct{ name, text, want string }{
		{"invisible marks", "var \u200br = \u00ad1 \u200e+ 'a\u200b'.length", `3`},
		{"for each", `var r = []; for each (var x in ["a", "b"]) r.push(x); for each (x in {c: "d"}) r.push(x); for each (var y in null) r.push(y)`, `["a","b","d"]`},
		{"an assignment to a constant", `var r = (function () { const a = 1; a = 2; a += 3; a++; return a })()`, `1`},
		{"a constant and a variable of one name", `var r = (function () { const a = 1; return (function (a) { a = 5; return a })(2) })()`, `5`},
		{"names of others like a constant's", `const a = 1, f = function () { var b = 0, a; a = 5; return a }; var r = [f(), (({a}) => { a = 6; return a })({}), a]`, `[5,6,1]`},
		{"a text of Java beside one between quotes", `var u = sharedState.get("username"); var r = [u === "bjensen", "bjensen" === sharedState.get("username"), u !== "bjensen", typeof u === "string", sharedState.get("n") === "3"]`, `[true,true,false,false,false]`},
		{"a sign and a length of a text of Java", `var u = sharedState.get("username"); var r = [u.charAt(0) === "b", u.charAt(0) == "b", u.length === 7, u.length !== 7, [1].length === 1, String(u.charAt(0))]`, `[true,true,true,false,true,"98"]`},
		{"a text of Java in an array", `var u = sharedState.get("username"); var r = [["a", "bjensen"].indexOf(u), ["bjensen"].includes(u), [u].indexOf("bjensen"), [u].lastIndexOf("b"), [1, u].indexOf(u)]`, `[1,true,0,-1,1]`},
		{"the level that each journey has", `var r = [sharedState.get("authLevel") == 0, sharedState.containsKey("authLevel")]`, `[true,true]`},
		{"an entry with the name of a method", `sharedState.put("toJSON", "x"); var r = 1`, `1`},
		{"a text of Java in a switch", `switch (sharedState.get("username")) { case "bjensen": var r = 1; break; default: r = 2 }`, `1`},
		{"a guarded catch", `try { throw 1 } catch (e if e == 1) { var r = "guard" }`, `"guard"`},
		{"errors of calls name the object", `var o = {a: 1}, r = []; [function () { o.fly() }, function () { o.a() }, function () { sharedState.gett("n") }, function () { transientState.gett("n") }, function () { com.example.Some.thing() }].forEach(function (f) { try { f() } catch (e) { r.push(e.message.replace(/[{].*[}]/, "{}")) } })`, `["Cannot find function fly in object [object Object].","Cannot call property a in object [object Object]. It is not a function, it is \"number\".","Cannot find function gett in object {}.","Cannot find function gett in object transientState.","Cannot call property thing in object [JavaPackage com.example.Some]. It is not a function, it is \"object\"."]`},
		{"what the top level has", `var r = [Object.keys(this).indexOf("java"), Object.keys(this).indexOf("sharedState") >= 0, auditEntryDetail, String(sharedState.getClass())]`, `[-1,true,null,"class java.util.LinkedHashMap"]`},
		{"words of errors", `var r = []; [function () { missing() }, function () { var n = null; n.name }, function () { var n = null; n.trim() }, function () { var o = {}; o.fly() }].forEach(function (f) { try { f() } catch (e) { r.push(String(e), e.lineNumber) } })`, `["ReferenceError: \"missing\" is not defined.",1,"TypeError: Cannot read property \"name\" from null",1,"TypeError: Cannot call method \"trim\" of null",1,"TypeError: Cannot find function fly in object o.",1]`},
		{"functions of a class's values", `var r = [Array.map(["a"], function (x) { return x + x }), String.split("a,b", ","), ({a: 1, b: [2]}).toSource()]`, `[["aa"],["a","b"],"({a:1, b:[2]})"]`},
		{"quotes within others", "var r = ['=== \"a\"', \"for each\", `const ${'`'} === 'a'`, /[/'\"]=== 'a'/.source] // for each (" + "\n", `["=== \"a\"","for each","const ` + "`" + ` === 'a'","[/'\"]=== 'a'"]`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := runForJSON(t, tc.text, false); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}

// Errors report the column in the original script, not in the translated one.
func TestErrorColumnRefersToOriginalScript(t *testing.T) {
	for _, text := range []string{
		`if (sharedState.get("username") === "bjensen") here()`, "\u200b\u200bhere()", `switch (sharedState.get("username")) { case "bjensen": here() }`,
		`try { null.x } catch (e) { here() }`, `const a = 1; a = 2; here()`, `here(sharedState.get("username") === "bjensen")`,
	} {
		_, err := run(t, script.Program{Name: "S", Text: text}, newFakeHost())
		fault, _ := errors.AsType[*script.Error](err)
		if want := utf8.RuneCountInString(text[:strings.Index(text, "here")]) + 1; fault == nil || fault.Column != want {
			t.Errorf("%s: %+v, want column %d", text, fault, want)
		}
	}
}
