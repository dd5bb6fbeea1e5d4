package load

import (
	"fmt"
	"net/http"
	"strings"

	"sojourn/http/wire"
)

// fakeLogin is a multi-step login at a fakeCluster.
type fakeLogin struct {
	tree     string
	steps    int
	accepted int    // number of the last accepted step
	counted  int    // number of steps counted; the count fault inflates it
	text     string // the latest answers
	reply    string // the response to those answers
}

// multiStepFaults selects the faults of multi-step logins. Most affect only every tenth request.
type multiStepFaults struct {
	lose   bool // a login is lost
	refuse bool // a retry with the same answers is rejected
	redo   bool // different answers to a completed step are also accepted
	count  bool // a step is counted twice
	stale  bool // a page shows older answers
	token  bool // a retry with the same answers returns another token
	late   bool // the answers are accepted, but the connection closes without a response
}

// serveMultiStep handles a request of a multi-step login.
func (c *fakeCluster) serveMultiStep(w http.ResponseWriter, tree string, step *wire.Step) {
	faults := c.faults.multiStep
	if step == nil {
		c.created++
		t := &fakeLogin{tree: tree, steps: 5}
		switch tree {
		case "chaos-kept":
			t.steps = 4
		case chainJourney:
			t.steps = 2
		}
		c.logins[c.created] = t
		fmt.Fprint(w, t.page(c.created, ""))
		return
	}
	var id, number int
	if _, err := fmt.Sscanf(string(step.AuthID), "trip %d %d", &id, &number); err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	t, text := c.logins[id], step.Callbacks[0].Input[0].Value.(string)
	if t != nil && t.accepted > 0 && c.faults.triggers(faults.lose) {
		t = nil
		delete(c.logins, id)
	}
	again := t != nil && number == t.accepted && text == t.text
	old := t != nil && number <= t.accepted && !again
	if old && number == t.accepted && c.faults.triggers(faults.redo) {
		old = false
	}
	switch {
	case t == nil, old, again && c.faults.triggers(faults.refuse):
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprint(w, `{"code":401,"reason":"Unauthorized","message":"Login failure"}`)
		return
	case !again, faults.token && number == t.steps:
		c.acceptStep(id, t, number, text)
	}
	if c.faults.triggers(faults.late) {
		panic(http.ErrAbortHandler)
	}
	fmt.Fprint(w, t.reply)
}

func (c *fakeCluster) acceptStep(id int, t *fakeLogin, number int, text string) {
	if number > t.accepted {
		t.counted++
		if c.faults.triggers(c.faults.multiStep.count) {
			t.counted++
		}
	}
	shown := text
	if c.faults.triggers(c.faults.multiStep.stale) {
		shown = t.text
	}
	t.accepted, t.text = number, text
	if number < t.steps {
		t.reply = t.page(id, shown)
		return
	}
	c.created++
	token := fmt.Sprint("token ", c.created)
	c.sessions[token], c.users[token] = true, text
	t.reply = string(wire.AppendSuccess(nil, wire.Success{TokenID: wire.TokenID(token), SuccessURL: "/", Realm: "/"}))
}

// page returns the response with the next step.
func (l *fakeLogin) page(id int, shown string) string {
	stage := "more"
	if l.counted >= l.steps-1 {
		stage = "last"
	}
	return fmt.Sprintf(`{"authId":"trip %d %d","stage":%q,"callbacks":[`+
		`{"type":"NameCallback","output":[{"name":"prompt","value":"User Name"}],"input":[{"name":"IDToken1","value":%q}]},`+
		`{"type":"PasswordCallback","output":[{"name":"prompt","value":"Password"}],"input":[{"name":"IDToken2","value":""}]}]}`,
		id, l.accepted+1, stage, shown)
}

// isMultiStep reports whether a request belongs to a multi-step login.
func isMultiStep(tree, asked string) bool {
	return strings.HasPrefix(tree, "chaos-") || strings.HasPrefix(asked, "trip ")
}
