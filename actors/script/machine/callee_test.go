package machine_test

import (
	"errors"
	"strings"
	"testing"

	"sojourn/actors/script"
	"sojourn/actors/script/machine"
)

// The error for calling a non-function names the callee, whatever the syntax of the call.
func TestCallee(t *testing.T) {
	for text, want := range map[string]string{
		`a.jsn()`:                             "a.jsn",
		`a["b"]()`:                            `a["b"]`,
		`a['b (c']()`:                         `a['b (c']`,
		`a[i]()`:                              "a[i]",
		`a[f("]") && "f"].b()`:                `a[f(...)&&"f"].b`,
		`one()()`:                             "one()",
		`f(1, "x)")()`:                        "f(...)",
		`f().c()`:                             "f().c",
		"a\n  .f(\n    1, // )\n  )\n  .c(1)": "a.f(...).c",
		"a.jsn\n(1)":                          "a.jsn",
		`a.jsn /* ( */ (1)`:                   "a.jsn",
		`a.n?.()`:                             "a.n",
		`new a.B()`:                           "a.B",
		"a.tag`x`":                            "a.tag",
		`"😀"; a.größe()`:                      "a.größe",
		`if (!a.jsn()) {}`:                    "a.jsn",
		`if (a) (a.n)()`:                      "",
		`(function (o) { return o.nope(1); })(a)`:              "o.nope",
		"(function (o) {\n return o.f(2)\n  .nope((1))\n})(a)": "o.f(...).nope",
		`[1].forEach(a.jsn)`:                                   "what forEach calls",
		`[` + strings.Repeat("1, ", 1000) + `1]()`:             "",
		`"x".nope()`: `"x".nope`,
		`(function () { return typeof a.jsn(); })()`:                   "a.jsn",
		"(function () {\n  var x = 1; return one(a.n, f(1)(2));\n})()": "f(...)",
	} {
		p := &script.Program{Name: "s", Text: "var i = 1, a = {n: 5, f: function () { return a }}; function f() { return a } function one() { return 1 }\n" + text}
		_, err := machine.DefaultLimits().Run(t.Context(), p, &script.Input{}, nil)
		if want != "" {
			want += " is "
		}
		if fault, ok := errors.AsType[*script.Error](err); !ok || fault.Text != "TypeError: "+want+"not a function" {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

// An error in a library names the library and the line.
func TestLibraryErrorNamesLibraryAndLine(t *testing.T) {
	p := &script.Program{Name: "s", Next: true, Libraries: map[string]string{"my lib (1)": "exports.f = function (x) {\n  return x.nope();\n}", "broken": "var a = 1;\nvar b = ;"}}
	for text, want := range map[string]string{
		`require("my lib (1)").f({})`:                    `script "my lib (1)", line 2: TypeError: x.nope is not a function`,
		`require("broken")`:                              `script "broken", line 2: SyntaxError`,
		"\n[1].forEach(function () { require('none') })": `script "s", line 2: `,
	} {
		p.Text = text
		if _, err := machine.DefaultLimits().Run(t.Context(), p, &script.Input{}, nil); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}
