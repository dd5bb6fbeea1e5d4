// Package language has the texts of the pages, and picks the language of a visitor.
// A language is one file in the folder texts, named by its tag.
package language

import (
	"embed"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	xlanguage "golang.org/x/text/language"
)

// Language is one of the languages that pages speak.
type Language struct {
	Tag  string `json:"-"`
	Name string `json:"name"` // what it calls itself
	Dir  string `json:"dir"`  // ltr or rtl
	Texts
}

// Notice says what happened and what to do now.
type Notice struct {
	What string `json:"what"`
	Do   string `json:"do"`
}

// Texts are what pages say. Names in braces are filled in.
type Texts struct {
	SignIn          string `json:"signIn"`
	To              string `json:"to"` // {host}
	Again           string `json:"again"`
	Continue        string `json:"continue"`
	Show            string `json:"show"`
	Hide            string `json:"hide"`
	Or              string `json:"or"`
	Moment          string `json:"moment"`
	Error           string `json:"error"`
	Forgot          string `json:"forgot"`
	Register        string `json:"register"`
	TryAgain        string `json:"tryAgain"`
	StartAgain      string `json:"startAgain"`
	UseOther        string `json:"useOther"`
	OtherWay        string `json:"otherWay"`
	Linked          string `json:"linked"`
	GoOnAs          string `json:"goOnAs"` // {name}
	SignOut         string `json:"signOut"`
	SignOutAndUse   string `json:"signOutAndUse"`
	NotYou          string `json:"notYou"`
	SignOutAsk      string `json:"signOutAsk"`
	SignInAgain     string `json:"signInAgain"`
	OnYourWay       string `json:"onYourWay"`
	Confirmed       string `json:"confirmed"`
	Passkey         string `json:"passkey"`
	NewPasskey      string `json:"newPasskey"`
	NeedsScript     string `json:"needsScript"`
	Scan            string `json:"scan"`
	OpenApp         string `json:"openApp"`
	TypeKey         string `json:"typeKey"`
	KeepCodes       string `json:"keepCodes"`
	Repeat          string `json:"repeat"`
	NotEqual        string `json:"notEqual"`
	Question        string `json:"question"`
	OtherQuestion   string `json:"otherQuestion"`
	OwnQuestion     string `json:"ownQuestion"`
	Answer          string `json:"answer"`
	Choose          string `json:"choose"`
	Terms           string `json:"terms"`
	Agree           string `json:"agree"`
	Allow           string `json:"allow"`
	Deny            string `json:"deny"`
	Provider        string `json:"with"` // {name}
	Language        string `json:"language"`
	PageLink        string `json:"pageLink"`
	ReferTo         string `json:"referTo"` // {id}
	SignedInAs      string `json:"signedInAs"`
	Sessions        string `json:"sessions"`
	SessionsAbout   string `json:"sessionsAbout"`
	ThisSession     string `json:"thisSession"`
	Since           string `json:"since"`
	LastUsed        string `json:"lastUsed"`
	UnknownPlace    string `json:"unknownPlace"`
	End             string `json:"end"`
	EndOthers       string `json:"endOthers"`
	EndOthersAbout  string `json:"endOthersAbout"`
	NotAllOfThem    string `json:"notAllOfThem"`
	Account         string `json:"account"`
	HowYouSignIn    string `json:"howYouSignIn"`
	Remembered      string `json:"remembered"`
	FullName        string `json:"fullName"`
	Change          string `json:"change"`
	Save            string `json:"save"`
	PasskeyDevice   string `json:"passkeyDevice"`
	AppDevice       string `json:"appDevice"`
	OtherDevice     string `json:"otherDevice"`
	CodesLeft       string `json:"codesLeft"` // {n}
	NewCodes        string `json:"newCodes"`
	Remove          string `json:"remove"`
	RemoveAbout     string `json:"removeAbout"`
	DeleteAccount   string `json:"deleteAccount"`
	DeleteAbout     string `json:"deleteAbout"`
	AsksAccess      string `json:"asksAccess"` // {name}
	WhatItGets      string `json:"whatItGets"`
	EitherWay       string `json:"eitherWay"` // {host}
	CanTakeBack     string `json:"canTakeBack"`
	Applications    string `json:"applications"`
	TakeBack        string `json:"takeBack"`
	Mismatch        Notice `json:"mismatch"`
	WrongPassword   Notice `json:"wrongPassword"`
	WrongEntry      Notice `json:"wrongEntry"`
	WrongCode       Notice `json:"wrongCode"`
	WrongAnswer     Notice `json:"wrongAnswer"`
	Expired         Notice `json:"expired"`
	NameTaken       Notice `json:"nameTaken"`
	UnfitPassword   Notice `json:"unfitPassword"`
	NotSignedIn     Notice `json:"notSignedIn"`
	NoAccess        Notice `json:"noAccess"`
	LastTries       Notice `json:"lastTries"` // {n}
	LockedFor       Notice `json:"lockedFor"` // {n}
	Locked          Notice `json:"locked"`
	TooManyCodes    Notice `json:"tooManyCodes"`
	Revoked         Notice `json:"revoked"`
	MFARequired     Notice `json:"mfaRequired"`
	NoPasskey       Notice `json:"noPasskey"`
	NoApproval      Notice `json:"noApproval"`
	NoProvider      Notice `json:"noProvider"`
	NotLinked       Notice `json:"notLinked"`
	LinkedElsewhere Notice `json:"linkedElsewhere"`
	TooLong         Notice `json:"tooLong"`
	Mail            Notice `json:"mail"`
	LinkUsed        Notice `json:"linkUsed"`
	TooManyDevices  Notice `json:"tooManyDevices"`
	SignedInOther   Notice `json:"signedInOther"` // {name}
	NoPage          Notice `json:"noPage"`
	Busy            Notice `json:"busy"`
	Broken          Notice `json:"broken"`
	Elsewhere       Notice `json:"elsewhere"`
	SignedOut       Notice `json:"signedOut"`
	Idle            Notice `json:"idle"`
	Resume          Notice `json:"resume"`
	Done            Notice `json:"done"`
	NotKept         Notice `json:"notKept"`
	Saved           Notice `json:"saved"`
	NotSaved        Notice `json:"notSaved"`
	Deleted         Notice `json:"deleted"`
	BadApplication  Notice `json:"badApplication"`

	// Rules are the sentences for policies, by AM's names for them.
	Rules map[string]string `json:"rules"`
	// Scopes are what an application gets by those that OpenID Connect has.
	Scopes map[string]string `json:"scopes"`
	// Prompts are AM's own prompts, in this language.
	Prompts map[string]string `json:"prompts"`
}

// Fill puts values in the places of a text: name, value, name, value.
func Fill(text string, values ...string) string {
	for i := 0; i+1 < len(values); i += 2 {
		text = strings.ReplaceAll(text, "{"+values[i]+"}", values[i+1])
	}
	return text
}

// Filled is the notice with values in its places.
func (n Notice) Filled(values ...string) Notice {
	return Notice{Fill(n.What, values...), Fill(n.Do, values...)}
}

// Prompt is a prompt or a message in this language, where it is one of AM's own.
func (l *Language) Prompt(text string) string {
	plain := strings.TrimRight(text, ":. ")
	if own, ok := l.Prompts[plain]; ok {
		return own
	}
	if n := strings.TrimFunc(plain, func(r rune) bool { return r < '0' || r > '9' }); n != "" { // in a message of ours
		if own, ok := l.Prompts[strings.Replace(plain, n, "{n}", 1)]; ok {
			return Fill(own, "n", n)
		}
	}
	if plain != "" && plain == strings.ToUpper(plain) { // AM can have some of them so
		for prompt, own := range l.Prompts {
			if strings.EqualFold(prompt, plain) {
				return own
			}
		}
	}
	return text
}

// Rule is the sentence for a policy.
func (l *Language) Rule(name string, params map[string]any) string {
	text := l.Rules[name]
	for param, value := range params {
		text = strings.ReplaceAll(text, "{"+param+"}", written(value))
	}
	if text == "" || strings.Contains(text, "{") { // or a value that it names is not told
		return Fill(l.Rules[""], "name", name)
	}
	return text
}

func written(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case []any:
		texts := make([]string, len(v))
		for i, one := range v {
			texts[i] = written(one)
		}
		return strings.Join(texts, " ")
	case nil:
		return ""
	}
	return fmt.Sprint(value)
}

//go:embed texts/*.json
var files embed.FS

// Languages are all that there are, the one for everybody else first.
type Languages struct {
	All     []*Language
	matcher xlanguage.Matcher
}

// Load reads the languages of the program.
func Load() (*Languages, error) {
	entries, err := files.ReadDir("texts")
	if err != nil {
		return nil, fmt.Errorf("list languages: %w", err)
	}
	var out Languages
	var tags []xlanguage.Tag
	for _, entry := range entries {
		raw, err := files.ReadFile("texts/" + entry.Name())
		if err != nil {
			return nil, fmt.Errorf("read a language: %w", err)
		}
		l := &Language{Tag: strings.TrimSuffix(path.Base(entry.Name()), ".json")}
		if err := json.Unmarshal(raw, l); err != nil {
			return nil, fmt.Errorf("language %s: %w", l.Tag, err)
		}
		tag, err := xlanguage.Parse(l.Tag)
		if err != nil {
			return nil, fmt.Errorf("language %s: %w", l.Tag, err)
		}
		if l.Tag == fallback {
			out.All, tags = append([]*Language{l}, out.All...), append([]xlanguage.Tag{tag}, tags...)
			continue
		}
		out.All, tags = append(out.All, l), append(tags, tag)
	}
	out.matcher = xlanguage.NewMatcher(tags)
	return &out, nil
}

const fallback = "en"

// longest bounds what is read of a browser's list of languages, in bytes.
const longest = 512

// Pick is the language for somebody who asks for these, the strongest wish first. A
// wish is a tag or a browser's list; an empty one says nothing.
func (l *Languages) Pick(wishes ...string) *Language {
	for _, wish := range wishes {
		if wish == "" {
			continue
		}
		if len(wish) > longest {
			wish = wish[:strings.LastIndexByte(wish[:longest], ',')+1]
		}
		tags, _, err := xlanguage.ParseAcceptLanguage(strings.ReplaceAll(wish, "_", "-"))
		if err != nil || len(tags) == 0 {
			continue
		}
		if _, i, sure := l.matcher.Match(tags...); sure != xlanguage.No {
			return l.All[i]
		}
	}
	return l.All[0]
}

// With is the language with texts of somebody's own in place of ours, as JSON of the
// form of a language's file.
func (l *Language) With(texts json.RawMessage) (*Language, error) {
	if len(texts) == 0 {
		return l, nil
	}
	own := *l
	own.Rules, own.Scopes, own.Prompts = nil, nil, nil
	if err := json.Unmarshal(texts, &own); err != nil {
		return l, fmt.Errorf("custom text for language %s: %w", l.Tag, err)
	}
	own.Rules, own.Scopes, own.Prompts = over(l.Rules, own.Rules), over(l.Scopes, own.Scopes), over(l.Prompts, own.Prompts)
	return &own, nil
}

// Unknown names the texts of somebody's own that take the place of none of ours, as
// "busy.wath", sorted. Rules, scopes and prompts may be anybody's.
func Unknown(texts json.RawMessage) []string {
	raw, err := files.ReadFile("texts/" + fallback + ".json")
	if err != nil {
		return nil // Load tells
	}
	ours, own := members(raw), members(texts)
	var unknown []string
	for name, text := range own {
		known, there := ours[name]
		if !there {
			unknown = append(unknown, name)
			continue
		}
		if name == "rules" || name == "scopes" || name == "prompts" {
			continue
		}
		parts := members(known)
		for part := range members(text) {
			if _, there := parts[part]; !there {
				unknown = append(unknown, name+"."+part)
			}
		}
	}
	slices.Sort(unknown)
	return unknown
}

func members(object json.RawMessage) map[string]json.RawMessage {
	var all map[string]json.RawMessage
	if json.Unmarshal(object, &all) != nil {
		return nil
	}
	return all
}

// Tags are the languages that pages speak.
func Tags() []string {
	entries, err := files.ReadDir("texts")
	if err != nil {
		return nil // Load tells
	}
	tags := make([]string, len(entries))
	for i, entry := range entries {
		tags[i] = strings.TrimSuffix(entry.Name(), ".json")
	}
	return tags
}

func over(below, above map[string]string) map[string]string {
	all := make(map[string]string, len(below)+len(above))
	maps.Copy(all, below)
	maps.Copy(all, above)
	return all
}
