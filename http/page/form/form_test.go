package form

import (
	"encoding/json"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
	"pgregory.net/rapid"

	"sojourn/actors/callback"
	"sojourn/http/wire"
	"sojourn/internal/language"
)

// parseKinds reads back what encodeKinds writes, for any callback types and input names.
func TestCallbackKindsRoundTrip(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		word := rapid.StringMatching(`[A-Za-z,:+= é]{0,6}`)
		value := rapid.OneOf(rapid.Map(word, func(s string) any { return s }), rapid.Map(rapid.Bool(), func(b bool) any { return b }),
			rapid.Map(rapid.IntRange(-3, 200), func(n int) any { return float64(n) }))
		entry := rapid.Custom(func(t *rapid.T) callback.Entry {
			return callback.Entry{Name: word.Draw(t, "name"), Value: value.Draw(t, "value")}
		})
		all := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) callback.Callback {
			kind := rapid.SampledFrom([]string{"NameCallback", "TextOutputCallback", "ChoiceCallback", "A+B,CCallback"}).Draw(t, "type")
			return callback.Callback{Type: callback.Type(kind), Input: rapid.SliceOfN(entry, 0, 3).Draw(t, "inputs")}
		}), 1, 4).Draw(rt, "callbacks")
		text := encodeKinds(all)
		back, _, err := parseKinds(text)
		if err != nil || len(back) != len(all) {
			rt.Fatalf("%q: %v, %v", text, back, err)
		}
		for i, c := range all {
			for j, in := range c.Input {
				want := in.Value
				if want == true { // browsers do not send an unchecked checkbox
					want = false
				}
				if want == 0.0 {
					want = 0
				}
				if in.Name == "clientError" {
					want = "Unsupported"
				}
				if got := back[i].Input[j]; got.Name != in.Name || !reflect.DeepEqual(got.Value, want) {
					rt.Fatalf("%q: input %d of callback %d is %#v, want %#v", text, j, i, got, in)
				}
			}
			if back[i].Type != c.Type || len(back[i].Input) != len(c.Input) {
				rt.Fatalf("%q: callback %d is %#v, want %#v", text, i, back[i], c)
			}
		}
	})
}

// Any form is either rejected or converted to a request body that is valid JSON.
func FuzzRead(f *testing.F) {
	for _, seed := range []string{
		"authId=x&t=Name,Password&IDToken1=a&IDToken2=b", "authId=x&t=Choice:n%3D1,Confirmation:n%3D100&IDToken1=٣", "authId=x&t=KbaCreate:squestion%2Bsanswer&IDToken1own=q",
		"authId=x&t=ConsentMapping:c&consent=true", "authId=x&t=Number:n&IDToken1=1e999", "authId=x&t=a:b%3Dtrue&live=1", "t=Name", "authId=x&t=%25zz",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, body string) {
		fields, err := url.ParseQuery(body)
		if err != nil {
			return
		}
		answers, err := ParseAnswers(fields)
		if err == nil && answers.HasStep() && !json.Valid(answers.RequestBody()) {
			t.Errorf("%q becomes %s", body, answers.RequestBody())
		}
	})
}

// The autocomplete attribute tells password managers whether a field takes a new or the current password.
func TestPasswordAutocompleteAttribute(t *testing.T) {
	const old, fresh = "current-password", "new-password"
	for name, tc := range map[string]struct {
		prompts []string
		beside  callback.Type
		want    []string
	}{
		"log in":              {[]string{"Password"}, "", []string{old}},
		"confirm who it is":   {[]string{"Confirm your password"}, "", []string{old}},
		"create":              {[]string{"Create a password", "Confirm password"}, "", []string{fresh, fresh}},
		"create, in German":   {[]string{"Neues Passwort"}, "", []string{fresh}},
		"create, as a script": {[]string{"Password", "Password again"}, "", []string{fresh, fresh}},
		"change":              {[]string{"Old Password", "New Password", "Confirm Password"}, "", []string{old, fresh, fresh}},
		"change, unnamed":     {[]string{"Password", "Then", "Again"}, "", []string{old, fresh, fresh}},
		"change, by two":      {[]string{"Mot de passe actuel", "Nouveau mot de passe"}, "", []string{old, fresh}},
		"security questions":  {[]string{"What was your first car?", "ما اسم قطتك؟"}, "", []string{"off", "off"}},
		"register":            {[]string{"Password"}, callback.StringAttribute, []string{fresh}},
	} {
		step := wire.Step{}
		for _, prompt := range tc.prompts {
			step.Callbacks = append(step.Callbacks, callback.NewPassword(prompt))
		}
		if tc.beside != "" {
			step.Callbacks = append(step.Callbacks, callback.Callback{Type: tc.beside})
		}
		var got []string
		for _, f := range New(&step, english(t), Answers{}).Fields {
			if f.Widget == AsPassword {
				got = append(got, f.Autocomplete)
			}
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

// The Enter key submits a new password, even if the default option of PingAM's confirmation callback is Cancel.
func TestEnterKeySubmitsNewPassword(t *testing.T) {
	for name, tc := range map[string]struct {
		prompt string
		want   string
	}{"a new password": {"New Password", "Continue"}, "a password": {"Password", "CANCEL"}} {
		step := wire.Step{Callbacks: []callback.Callback{callback.NewPassword(tc.prompt), {
			Type: callback.Confirmation, Output: []callback.Entry{{Name: "options", Value: []any{"SUBMIT", "CANCEL"}}, {Name: "defaultOption", Value: 1.0}},
			Input: []callback.Entry{{Name: "IDToken2", Value: 0.0}},
		}}}
		fields := New(&step, english(t), Answers{}).Fields
		buttons := fields[len(fields)-1]
		at := slices.IndexFunc(buttons.Options, func(o Option) bool { return o.Selected })
		if got := buttons.Options[at].Label; !strings.EqualFold(got, tc.want) || buttons.DefaultLast != (at > 0) {
			t.Errorf("%s: the Enter key selects the wrong button, %s", name, got)
		}
	}
}

// A duplicate or missing security question gets an error at its field, and the user's input is preserved.
func TestSecurityQuestionErrorsPreserveInput(t *testing.T) {
	question := callback.NewQuestion("Select a security question", nil, true)
	for i, out := range question.Output {
		if out.Name == "predefinedQuestions" {
			question.Output[i].Value = []any{"Pet?", "Town?"} // the type that JSON decoding produces
		}
	}
	step := wire.Step{AuthID: "x", Callbacks: []callback.Callback{question, question, question}}
	given, err := ParseAnswers(url.Values{
		"authId": {"x"}, "t": {encodeKinds(step.Callbacks)},
		"IDToken1question": {"Pet?"}, "IDToken1answer": {"Rex"}, "IDToken2question": {""}, "IDToken2own": {"pet"}, "IDToken2answer": {"Tom"}, "IDToken3question": {""}, "IDToken3answer": {" "},
	})
	if err != nil {
		t.Fatal(err)
	}
	l := english(t)
	want := map[string]string{"IDToken2question": l.DuplicateQuestion, "IDToken3question": l.Choose, "IDToken3answer": l.DescribeRule("REQUIRED", nil)}
	f := New(&step, l, given)
	for _, field := range f.Fields {
		if got := strings.Join(field.Errors, " "); got != want[field.ID] {
			t.Errorf("%s: %q, want %q", field.ID, got, want[field.ID])
		}
	}
	if f.Fields[2].Value != "Rex" || !f.Fields[0].Options[1].Selected || f.Fields[4].Value != "pet" || !f.HasExplanation {
		t.Errorf("the user's input was not preserved: %+v", f.Fields)
	}
}

func english(t *testing.T) *language.Language {
	t.Helper()
	all, err := language.Load()
	if err != nil {
		t.Fatal(err)
	}
	return all.Negotiate("en")
}

func TestSanitizeHTML(t *testing.T) {
	for text, want := range map[string]string{
		"plain": "plain", "AT&T": "AT&amp;T", "1 < 2 > 0": "1 &lt; 2 &gt; 0", "a &lt;b&gt;": "a &lt;b&gt;", "Enter <username>": "Enter &lt;username&gt;",
		"<b>bold": "<b>bold</b>", "</b>x": "x", "a<br/>b": "a<br>b", "<script>alert(1)</script>": "&lt;script&gt;alert(1)&lt;/script&gt;",
		`<a href="https://example.com/?a=1&b=2" onclick="x()">go</a>`: `<a href="https://example.com/?a=1&amp;b=2" rel="noopener">go</a>`,
		`<a href="javascript:alert(1)">go</a>`:                        `<a>go</a>`, "<ul><li>a<li>b</ul>": "<ul><li>a<li>b</li></li></ul>",
		"<b onclick=x>c</b>": "<b>c</b>", "x <b": "x &lt;b",
	} {
		if got := string(SanitizeHTML(text)); got != want {
			t.Errorf("%s becomes %s, want %s", text, got, want)
		}
	}
}

// SanitizeHTML lets through only the allowed elements, and no attributes except rel and a safe href.
func FuzzClean(f *testing.F) {
	for _, seed := range []string{"<b>x</b>", `<a href="javascript:x">`, "<svg/onload=x>", "<p><script>", "&lt;img src=x&gt;", "<!--><img>", `<a href=" java	script:x">`, "<b", "<title><b>"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		root, err := html.Parse(strings.NewReader("<!doctype html><div id=x>" + string(SanitizeHTML(text)) + "</div>"))
		if err != nil {
			t.Fatal(err)
		}
		for n := range root.Descendants() {
			if n.Type != html.ElementNode || n.Data == "html" || n.Data == "head" || n.Data == "body" || n.Data == "div" || n.Data == "br" {
				continue
			}
			if !isAllowedTag(n.Data) {
				t.Fatalf("%q has <%s>: %s", text, n.Data, SanitizeHTML(text))
			}
			for _, a := range n.Attr {
				if a.Key != "rel" && (a.Key != "href" || !IsSafeLink(a.Val)) {
					t.Fatalf("%q has %s=%q", text, a.Key, a.Val)
				}
			}
		}
	})
}

func TestParseLocalizedNumber(t *testing.T) {
	for text, want := range map[string]any{
		"12": 12.0, " 1 234,5": 1234.5, "٤٢": 42.0, "۴۲": 42.0, "": 0, "null": nil, "1e3": "1e3", "12a": "12a", "0x1F": "0x1F", "-3": -3.0, "1.2.3": "1.2.3", "01": "01",
	} {
		if got := parseLocalizedNumber(text); !reflect.DeepEqual(got, want) {
			t.Errorf("%q is %#v, want %#v", text, got, want)
		}
	}
}
