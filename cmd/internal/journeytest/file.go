package journeytest

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/cmd/internal/textfile"
	"sojourn/internal/realm"
)

// File is a file of cases.
type File struct {
	// Journeys are the exports that have the journeys, relative to the file.
	Journeys []string
	Realm    realm.Name
	Cases    []Case

	journey            string
	users              map[string]user
	providers          []string
	variables, secrets map[string]string
}

// Case is one run of a journey, and what should come of it. What a case does not say is
// not looked at.
type Case struct {
	Name string
	Line int

	journey    string
	signedIn   string // who is, as the case begins
	readOnly   bool   // no user can be stored
	headers    map[string]textfile.Texts
	parameters map[string]textfile.Texts
	steps      []step
	end        ending
	session    map[string]string
	state      map[string]value
	calls      []call
	mails      []sent // nil: any
	stored     map[string]user
}

// value is any value as JSON has it.
type value struct{ any }

// UnmarshalYAML reads a value.
func (v *value) UnmarshalYAML(n *yaml.Node) error {
	plain, err := textfile.Plain(n)
	if err != nil {
		return err
	}
	text, err := json.Marshal(plain) // whose numbers become those of what it is compared with
	if err != nil {
		return err
	}
	return json.Unmarshal(text, &v.any)
}

// step is one request of the client.
type step struct {
	resume  bool
	away    bool       // in another browser, where nobody is signed in
	ask     []question // nil: anything
	header  string
	answers []answer // nil: none
	// What somebody does elsewhere before the answers are sent: the claims of a provider, or a word.
	provider value
	phone    string
}

func (s *step) isElsewhere() bool { return s.phone != "" || s.provider.any != nil }

// question is what a callback should be. An empty text is any.
type question struct{ callback, text string }

// answer fills in one callback.
type answer struct {
	to    string // its type, text or attribute; empty: the next one
	keep  bool   // as it came
	state string // the value is what the journey's state has here
	use   string // the device that answers
	text  string
}

// ending is how a case should end; the zero value is not said.
type ending struct {
	how     string
	message string // of a failure or an error; empty: any
}

// How journeys end.
const (
	success   = "success"
	failure   = "failure"
	broken    = "error" // a failure that no outcome of a tree leads to
	suspended = "suspended"
)

// call is one that a script should make, and what it gets.
type call struct {
	request string // "POST https://…"
	sent    value
	status  int
	headers map[string]textfile.Texts
	body    value
	down    bool
}

// sent is a mail that should be there; empty texts are any.
type sent struct{ template, to, subject, text string }

// Read reads a file of cases. Errors are *textfile.YAMLError where they have a line.
func Read(text []byte) (File, error) {
	f := File{Realm: realm.Root}
	n, err := textfile.YAML(text)
	if err == nil && n == nil {
		err = errors.New("the file is empty")
	}
	if err != nil {
		return f, err
	}
	var name string
	var journeys textfile.Texts
	err = textfile.Members(n, map[string]any{
		"journeys": &journeys, "realm": &name, "journey": &f.journey, "users": &f.users, "providers": &f.providers,
		"variables": &f.variables, "secrets": &f.secrets, "cases": &f.Cases,
	})
	if err != nil {
		return f, err
	}
	if f.Journeys = journeys; name != "" {
		if f.Realm, err = realm.Parse(name); err != nil {
			return f, err
		}
	}
	for i := range f.Cases {
		c := &f.Cases[i]
		if c.journey == "" {
			c.journey = f.journey
		}
		if c.journey == "" {
			return f, &textfile.YAMLError{Line: c.Line, Text: "journey is missing: set it in this case, or at the top of the file for all cases"}
		}
	}
	if len(f.Cases) == 0 {
		return f, textfile.Fault(n, "cases are missing")
	}
	return f, nil
}

// user has the attributes of one, with its password and status.
type user map[string]textfile.Texts

// UnmarshalYAML reads a user: a password alone, or attributes.
func (u *user) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*u = user{"password": {n.Value}}
		return nil
	}
	all, err := textfile.Pairs(n)
	*u = user{}
	for _, p := range all {
		var values textfile.Texts
		if err = p.Read(&values); err != nil {
			return err
		}
		(*u)[p.Name()] = values
	}
	return err
}

// UnmarshalYAML reads a case.
func (c *Case) UnmarshalYAML(n *yaml.Node) error {
	c.Line = n.Line
	err := textfile.Members(n, map[string]any{
		"name": &c.Name, "journey": &c.journey, "signedIn": &c.signedIn, "readOnly": &c.readOnly, "headers": &c.headers, "parameters": &c.parameters, "steps": &c.steps,
		"end": &c.end, "session": &c.session, "state": &c.state, "calls": &c.calls, "mails": &c.mails, "stored": &c.stored,
	})
	if err == nil && c.Name == "" {
		err = textfile.Fault(n, "the case needs a name")
	}
	return err
}

// UnmarshalYAML reads a list of answers, "resume", or what is asked and answered.
func (s *step) UnmarshalYAML(n *yaml.Node) error {
	switch {
	case n.Kind == yaml.SequenceNode:
		return s.readAnswers(n)
	case n.Kind == yaml.ScalarNode && (n.Value == "resume" || n.Value == "resume elsewhere"):
		s.resume, s.away = true, n.Value != "resume"
		return nil
	case n.Kind != yaml.MappingNode:
		return textfile.Fault(n, `a step must be a list of answers, "resume", or a mapping with ask and answer, not %s`, textfile.Shape(n))
	}
	var ask, answers yaml.Node
	err := textfile.Members(n, map[string]any{"ask": &ask, "answer": &answers, "header": &s.header, "provider": &s.provider, "phone": &s.phone})
	if _, claims := s.provider.any.(map[string]any); err == nil && !claims && s.provider.any != nil && s.provider.any != denied {
		err = textfile.Fault(n, "provider must be the user's claims, such as {sub: 1}, or %q", denied)
	}
	if words := []string{scanned, approved, denied, wrongNumber, ignored}; err == nil && s.phone != "" && !slices.Contains(words, s.phone) {
		err = textfile.Fault(n, "phone must be one of %s, not %q", strings.Join(words, ", "), s.phone)
	}
	if s.isElsewhere() {
		s.answers = []answer{}
	}
	if err == nil && !ask.IsZero() {
		s.ask, err = questions(&ask)
	}
	if err == nil && !answers.IsZero() {
		err = s.readAnswers(&answers)
	}
	return err
}

// questions reads callbacks: types, or types with their texts.
func questions(n *yaml.Node) ([]question, error) {
	all := []question{}
	switch n.Kind {
	case yaml.SequenceNode:
		for _, one := range n.Content {
			more, err := questions(one)
			if err != nil {
				return nil, err
			}
			all = append(all, more...)
		}
	case yaml.MappingNode:
		members, err := textfile.Pairs(n)
		if err != nil {
			return nil, err
		}
		for _, p := range members {
			all = append(all, question{p.Name(), p.Value.Value})
		}
	case yaml.DocumentNode, yaml.AliasNode, yaml.ScalarNode:
		all = append(all, question{callback: n.Value})
	}
	return all, nil
}

func (s *step) readAnswers(n *yaml.Node) error {
	s.answers = []answer{}
	if n.Kind != yaml.MappingNode {
		list := []*yaml.Node{n}
		if n.Kind == yaml.SequenceNode {
			list = n.Content
		}
		for _, one := range list {
			a, err := readAnswer(one)
			if err != nil {
				return err
			}
			s.answers = append(s.answers, a)
		}
		return nil
	}
	all, err := textfile.Pairs(n)
	for _, p := range all {
		a, fault := readAnswer(p.Value)
		if err == nil {
			err = fault
		}
		a.to = p.Name()
		s.answers = append(s.answers, a)
	}
	return err
}

func readAnswer(n *yaml.Node) (answer, error) {
	var a answer
	switch n.Kind {
	case yaml.MappingNode:
		return a, textfile.Members(n, map[string]any{"state": &a.state, "use": &a.use})
	case yaml.ScalarNode:
		a.text, a.keep = n.Value, n.ShortTag() == "!!null"
		return a, nil
	case yaml.DocumentNode, yaml.AliasNode, yaml.SequenceNode:
	}
	return a, textfile.Fault(n, "an answer must be a string, {state: KEY} or {use: DEVICE}, not %s", textfile.Shape(n))
}

// UnmarshalYAML reads how a case ends, alone or with a message.
func (e *ending) UnmarshalYAML(n *yaml.Node) error {
	e.how = n.Value
	if n.Kind == yaml.MappingNode {
		e.how = failure
		if len(n.Content) > 0 && n.Content[0].Value == broken {
			e.how = broken
		}
		return textfile.Members(n, map[string]any{e.how: &e.message})
	}
	if e.how != success && e.how != failure && e.how != broken && e.how != suspended {
		return textfile.Fault(n, "the expected result must be success, failure, error or suspended, not %s", textfile.Shape(n))
	}
	return nil
}

// UnmarshalYAML reads a call: "GET https://…" alone or with what it gets.
func (c *call) UnmarshalYAML(n *yaml.Node) error {
	c.status, c.request = 200, n.Value
	if n.Kind == yaml.MappingNode {
		all, err := textfile.Pairs(n)
		if err != nil {
			return err
		}
		if len(all) != 1 {
			return textfile.Fault(n, "write a call like this: POST https://api.example.com/check: {status: 200}")
		}
		c.request = all[0].Name()
		err = textfile.Members(all[0].Value, map[string]any{"status": &c.status, "headers": &c.headers, "body": &c.body, "sent": &c.sent, "down": &c.down})
		if err != nil {
			return err
		}
	}
	if method, url, ok := strings.Cut(c.request, " "); !ok || method != strings.ToUpper(method) || url == "" {
		return textfile.Fault(n, "a call must be a method and a URL, such as GET https://api.example.com/, not %s", textfile.Shape(n))
	}
	return nil
}

// UnmarshalYAML reads a mail.
func (m *sent) UnmarshalYAML(n *yaml.Node) error {
	return textfile.Members(n, map[string]any{"template": &m.template, "to": &m.to, "subject": &m.subject, "text": &m.text})
}
