package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// page is what an answer of a journey looks like, learned once: its callbacks
// are the same every time, so later answers are compared and not decoded.
type page struct {
	path      string
	authID    string // of the answer that it was learned from
	callbacks []byte // as the server wrote them
	filled    []byte // the same, answered
}

func learn(ctx context.Context, r *ring, s Server) (*page, error) {
	path := s.authenticate()
	status, body, err := r.post(ctx, request{path: path})
	if err != nil {
		return nil, err
	}
	return read(path, status, body)
}

func read(path string, status int, body []byte) (*page, error) {
	var answer struct {
		AuthID    string          `json:"authId"`
		Callbacks json.RawMessage `json:"callbacks"`
	}
	if status != 200 || json.Unmarshal(body, &answer) != nil || answer.AuthID == "" {
		return nil, wrong("page", status, body)
	}
	return &page{path: path, authID: answer.AuthID, callbacks: bytes.Clone(answer.Callbacks)}, nil
}

func (p *page) start(ctx context.Context, r *ring) (string, error) {
	status, body, err := r.post(ctx, request{path: p.path})
	if err != nil {
		return "", err
	}
	authID, ok := p.authIDOf(status, body)
	if !ok {
		return "", wrong("start", status, body)
	}
	return authID, nil
}

// authIDOf reads the authId of an answer; ok says that the answer is this page.
func (p *page) authIDOf(status int, body []byte) (authID string, ok bool) {
	_, rest, found := bytes.Cut(body, []byte(`"authId":"`))
	if status != 200 || !found || !bytes.Contains(body, p.callbacks) {
		return "", false
	}
	to := bytes.IndexByte(rest, '"')
	if to <= 0 || bytes.Count(rest[:to], []byte(".")) != 2 {
		return "", false
	}
	return string(rest[:to]), true
}

func (p *page) answer(ctx context.Context, r *ring, authID string) (int, []byte, error) {
	body := make([]byte, 0, len(authID)+len(p.filled)+32)
	body = append(body, `{"authId":"`...)
	body = append(body, authID...)
	body = append(body, `","callbacks":`...)
	body = append(body, p.filled...)
	return r.post(ctx, request{path: p.path, body: append(body, '}')})
}

// fill answers the page's callbacks so that the journey goes on: the user's name
// and password, the first choice, the first button.
func (p *page) fill(u User) error {
	var callbacks []map[string]any
	if err := json.Unmarshal(p.callbacks, &callbacks); err != nil {
		return fmt.Errorf("read callbacks: %w", err)
	}
	asks := false
	for _, callback := range callbacks {
		ok := false
		switch callback["type"] {
		case "TextOutputCallback":
			continue
		case "NameCallback":
			ok = setInput(callback, u.Name)
		case "PasswordCallback":
			ok = u.Password != "" && setInput(callback, string(u.Password))
		case "ChoiceCallback", "ConfirmationCallback":
			ok = setInput(callback, 0)
		}
		if !ok {
			return fmt.Errorf("unsupported callback %v; bench fills in only names, passwords of its users, choices and confirmations", callback["type"])
		}
		asks = true
	}
	if !asks {
		return errors.New("the page has no input callback")
	}
	var err error
	p.filled, err = json.Marshal(callbacks)
	return err
}

func setInput(callback map[string]any, value any) bool {
	inputs, _ := callback["input"].([]any)
	if len(inputs) != 1 {
		return false
	}
	input, ok := inputs[0].(map[string]any)
	if ok {
		input["value"] = value
	}
	return ok
}

func tokenOf(realm string, status int, body []byte) (string, error) {
	var a struct {
		TokenID    string `json:"tokenId"`
		SuccessURL string `json:"successUrl"`
		Realm      string `json:"realm"`
	}
	if status != 200 || json.Unmarshal(body, &a) != nil || a.TokenID == "" || a.SuccessURL == "" || a.Realm != cmp.Or(realm, "/") {
		return "", wrong("login", status, body)
	}
	return a.TokenID, nil
}

// Login completes journeys: it begins one, answers all of its pages and takes the
// session. Each page is checked to be the one that came when the journey was
// learned.
func Login(name string, s Server, u User) Subject {
	return s.subject(name, func(ctx context.Context, r *ring) (func(context.Context) error, error) {
		pages, _, err := travel(ctx, r, s, u)
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context) error { return again(ctx, r, s.Realm, pages) }, nil
	})
}

const maxPages = 50

// errLoop says that a journey came back to its first page.
var errLoop = errors.New("the journey restarts instead of ending")

// travel goes through a journey once, learns its pages, and returns the session's
// token.
func travel(ctx context.Context, r *ring, s Server, u User) (pages []*page, token string, err error) {
	p, err := learn(ctx, r, s)
	if err != nil {
		return nil, "", err
	}
	for len(pages) == 0 || !bytes.Equal(p.callbacks, pages[0].callbacks) {
		if len(pages) == maxPages {
			return nil, "", fmt.Errorf("the journey has more than %d pages", maxPages)
		}
		if err := p.fill(u); err != nil {
			return nil, "", err
		}
		pages = append(pages, p)
		status, body, err := p.answer(ctx, r, p.authID)
		if err != nil {
			return nil, "", err
		}
		if token, err := tokenOf(s.Realm, status, body); err == nil {
			return pages, token, nil
		}
		if p, err = read(p.path, status, body); err != nil {
			return nil, "", err
		}
	}
	return pages, "", errLoop
}

func again(ctx context.Context, r *ring, realm string, pages []*page) error {
	authID, err := pages[0].start(ctx, r)
	if err != nil {
		return err
	}
	for i, p := range pages {
		status, body, err := p.answer(ctx, r, authID)
		if err != nil {
			return err
		}
		if i == len(pages)-1 {
			_, err := tokenOf(realm, status, body)
			return err
		}
		var ok bool
		if authID, ok = pages[i+1].authIDOf(status, body); !ok {
			return wrong("journey", status, body)
		}
	}
	return nil
}

// A journey under load is left behind after so many answers, or when it is so
// old: then the beginning weighs a hundredth, and no journey is older than a
// realm allows.
const (
	stepsOfJourney = 100
	ageOfJourney   = time.Minute
)

var errStands = errors.New("step: the response has the same authId as the request")

// Step answers pages of journeys that go on, and checks that each answer is the
// next page. The server's Loop asks for a name, a choice and a confirmation in
// turn, without end.
func Step(name string, s Server) Subject {
	s.Journey = s.Loop
	return s.subject(name, func(ctx context.Context, r *ring) (func(context.Context) error, error) {
		pages, _, err := travel(ctx, r, s, User{Name: "bench"})
		if !errors.Is(err, errLoop) {
			return nil, errors.Join(errors.New("the journey does not loop"), err)
		}
		w := &walker{ring: r, pages: pages}
		return w.step, nil
	})
}

// walker is one worker on its way through a journey.
type walker struct {
	ring  *ring
	pages []*page // of the loop, in order

	authID  string // of the page that is asked now; empty: no journey
	at      int    // the index of that page
	answers int    // given to this journey
	begun   time.Time
}

func (w *walker) step(ctx context.Context) error {
	if w.authID == "" || w.answers == stepsOfJourney || time.Since(w.begun) > ageOfJourney {
		if err := w.begin(ctx); err != nil {
			return err
		}
	}
	was := w.authID
	w.authID = "" // unless all goes well
	status, body, err := w.pages[w.at].answer(ctx, w.ring, was)
	if err != nil {
		return err
	}
	next := (w.at + 1) % len(w.pages)
	got, ok := w.pages[next].authIDOf(status, body)
	if !ok {
		return wrong("step", status, body)
	}
	if got == was {
		return errStands
	}
	w.authID, w.at, w.answers = got, next, w.answers+1
	return nil
}

func (w *walker) begin(ctx context.Context) error {
	authID, err := w.pages[0].start(ctx, w.ring)
	if err != nil {
		return err
	}
	w.authID, w.at, w.answers, w.begun = authID, 0, 0, time.Now()
	return nil
}
