package login

import (
	"errors"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"sojourn/actors/journey"
	"sojourn/http/api"
)

const service = "AuthenticateToServiceConditionAdvice"

func advices(pairs ...string) string {
	var b strings.Builder
	for i := 0; i < len(pairs); i += 2 {
		b.WriteString(`<AttributeValuePair><Attribute name="` + pairs[i] + `"/><Value>` + pairs[i+1] + `</Value></AttributeValuePair>`)
	}
	return "<Advices>" + b.String() + "</Advices>"
}

func TestAdvice(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       authIndex
		fault      string
	}{
		{"service", advices(service, "Login"), authIndex{tree: "Login"}, ""},
		{"tree", advices("AuthenticateToTreeConditionAdvice", "Login"), authIndex{tree: "Login"}, ""},
		{"service of a realm", advices(service, "/alpha:Login"), authIndex{tree: "Login", realm: "/alpha"}, ""},
		{"realm alone", advices("AuthenticateToRealmConditionAdvice", "/alpha"), authIndex{realm: "/alpha"}, ""},
		{"both", advices("AuthenticateToRealmConditionAdvice", "/alpha", service, "Login"), authIndex{tree: "Login", realm: "/alpha"}, ""},
		{"several", advices(service, "B", service, "A"), authIndex{criteria: &journey.Goal{Trees: []string{"B", "A"}}}, ""},
		{"white space and entities", " <Advices>\n<AttributeValuePair> <Attribute name='" + service + "'></Attribute>" +
			"<Value> A&amp;B\n</Value></AttributeValuePair></Advices>\n", authIndex{tree: "A&B"}, ""},
		{"realms that disagree", advices("AuthenticateToRealmConditionAdvice", "/alpha", service, "/beta:A"), authIndex{}, "Invalid realm"},
		{"realm that is none", advices("AuthenticateToRealmConditionAdvice", "/a b"), authIndex{}, "Invalid realm"},
		{"level", advices("AuthLevelConditionAdvice", "5"), authIndex{criteria: &journey.Goal{Level: 5, ByLevel: true}}, ""},
		{"level of a realm", advices("AuthLevelConditionAdvice", "/alpha:5"), authIndex{realm: "/alpha", criteria: &journey.Goal{Level: 5, ByLevel: true}}, ""},
		{"the higher of two levels", advices("AuthLevelConditionAdvice", "7", "AuthLevelConditionAdvice", "5"), authIndex{criteria: &journey.Goal{Level: 7, ByLevel: true}}, ""},
		{"a tree that reaches a level", advices(service, "A", "AuthLevelConditionAdvice", "5"), authIndex{criteria: &journey.Goal{Trees: []string{"A"}, Level: 5, ByLevel: true}}, ""},
		{"level that is none", advices("AuthLevelConditionAdvice", "high"), authIndex{}, "Invalid Auth Level."},
		{"level that every tree reaches", advices("AuthLevelConditionAdvice", "0"), authIndex{}, "Invalid Auth Level."},
		{"transaction", advices("TransactionConditionAdvice", "x"), authIndex{transactionID: "x"}, ""},
		{"two transactions", advices("TransactionConditionAdvice", "x", "TransactionConditionAdvice", "y"), authIndex{}, "not valid XML"},
		{"another", advices("SessionConditionAdvice", "deny"), authIndex{}, "Unknown advice SessionConditionAdvice"},
		{"empty", "", authIndex{}, "not valid XML"},
		{"no pair", "<Advices/>", authIndex{}, "not valid XML"},
		{"no value", "<Advices><AttributeValuePair><Attribute name=\"" + service + "\"/></AttributeValuePair></Advices>", authIndex{}, "not valid XML"},
		{"empty value", advices(service, ""), authIndex{}, "not valid XML"},
		{"text", "Login", authIndex{}, "not valid XML"},
		{"cut off", strings.TrimSuffix(advices(service, "A"), ">"), authIndex{}, "not valid XML"},
		{"two roots", advices(service, "A") + advices(service, "B"), authIndex{}, "not valid XML"},
		{"another root", "<Advice/>", authIndex{}, "not valid XML"},
		{"another element", strings.Replace(advices(service, "A"), "<Value>", "<Value><b/>", 1), authIndex{}, "not valid XML"},
		{"an attribute too many", strings.Replace(advices(service, "A"), "<Value>", "<Value x='1'>", 1), authIndex{}, "not valid XML"},
		{"a namespace", strings.Replace(advices(service, "A"), "<Advices>", "<Advices xmlns='x'>", 1), authIndex{}, "not valid XML"},
		{"a document type", "<!DOCTYPE a [<!ENTITY b \"c\">]>" + advices(service, "&b;"), authIndex{}, "not valid XML"},
		{"an unknown entity", advices(service, "&b;"), authIndex{}, "not valid XML"},
		{"a comment", "<!-- x -->" + advices(service, "A"), authIndex{}, "not valid XML"},
		{"an instruction", "<?xml version='1.0' encoding='utf-7'?>" + advices(service, "A"), authIndex{}, "not valid XML"},
		{"two names", strings.Replace(advices(service, "A"), "<Value>", "<Attribute name='x'/><Value>", 1), authIndex{}, "not valid XML"},
		{"too many pairs", advices(many(2*(maxAdvices+1), service)...), authIndex{}, "not valid XML"},
		{"too many values", "<Advices><AttributeValuePair><Attribute name='" + service + "'/>" +
			strings.Repeat("<Value>A</Value>", maxAdvices+1) + "</AttributeValuePair></Advices>", authIndex{}, "not valid XML"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := parseAdvice(c.text)
			var f api.Error
			switch {
			case c.fault == "" && (err != nil || !reflect.DeepEqual(got, c.want)):
				t.Errorf("got %+v, %v", got, err)
			case c.fault != "" && (!errors.As(err, &f) || f.Status != http.StatusBadRequest || !strings.Contains(f.Message, c.fault)):
				t.Errorf("got %+v, %v; want %q", got, err, c.fault)
			}
		})
	}
}

func many(n int, text string) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = text
	}
	return all
}

func FuzzAdvice(f *testing.F) {
	f.Add(advices(service, "Login"))
	f.Add(advices(service, "A", service, "B"))
	f.Add(advices("AuthLevelConditionAdvice", "5"))
	f.Add(advices("TransactionConditionAdvice", "x"))
	f.Add(advices("AuthenticateToRealmConditionAdvice", ""))
	f.Add(advices("AuthenticateToRealmConditionAdvice", "/alpha", service, "/alpha:Login"))
	f.Add("<Advices><AttributeValuePair><Value>A</Value><Attribute name='" + service + "'/></AttributeValuePair></Advices>")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := parseAdvice(text)
		if err == nil && got.tree == "" && got.realm == "" && got.criteria == nil && got.transactionID == "" {
			t.Fatalf("%q was accepted, but selects no journey, realm, level or transaction", text)
		}
		var known api.Error
		if err != nil && (!errors.As(err, &known) || known.Status != http.StatusBadRequest) {
			t.Fatalf("%q: %v", text, err)
		}
	})
}

func TestCredentialHeaderDecoding(t *testing.T) {
	for _, c := range []struct {
		name, in, want string
		refused        bool
	}{
		{"plain", "bjensen", "bjensen", false},
		{"empty", "", "", false},
		{"UTF-8 as it stands", "Jürgen", "Jürgen", false},
		{"base64", "=?UTF-8?B?SsO8cmdlbg==?=", "Jürgen", false},
		{"lower case", "=?utf-8?b?SsO8cmdlbg==?=", "Jürgen", false},
		{"quoted", "=?UTF-8?Q?J=C3=BCrgen_K?=", "Jürgen K", false},
		{"two words are one text", "=?UTF-8?B?SsO8?= =?UTF-8?B?cmdlbg==?=", "Jürgen", false},
		{"Latin 1", "=?ISO-8859-1?Q?J=FCrgen?=", "Jürgen", false},
		{"what only looks like a word", "=?secret?=", "=?secret?=", false},
		{"bad base64 stays as it is", "=?UTF-8?B?!?=", "=?UTF-8?B?!?=", false},
		{"unknown charset", "=?utf-7?B?SsO8?=", "", true},
		{"raw Latin 1", "J\xfcrgen", "", true},
		{"too long", strings.Repeat("x", maxCredentialBytes+1), "", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := decodeCredentialHeader([]string{c.in}, "X-OpenAM-Username")
			if (err != nil) != c.refused || (err == nil && *got != c.want) {
				t.Errorf("got %v, %v", got, err)
			}
		})
	}
	if got, err := decodeCredentialHeader(nil, "x"); got != nil || err != nil {
		t.Errorf("absent: %v, %v", got, err)
	}
}

func FuzzCredential(f *testing.F) {
	f.Add("=?UTF-8?B?SsO8cmdlbg==?= x =?ISO-8859-1?Q?=FC?=")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := decodeCredentialHeader([]string{text}, "X-OpenAM-Username")
		if err == nil && (got == nil || !utf8.ValidString(*got)) {
			t.Fatalf("%q is %v", text, got)
		}
		if err == nil && !strings.Contains(text, "=?") && *got != text {
			t.Fatalf("%q became %q", text, *got)
		}
	})
}
