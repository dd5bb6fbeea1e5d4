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

// page is one recorded step of a journey. A page's callbacks are the same in every login, so later
// responses are compared with the recorded bytes instead of being decoded.
type page struct {
	path              string
	authID            string // from the response in which the page was recorded
	callbacks         []byte // JSON exactly as the server sent it
	answeredCallbacks []byte // the callbacks' JSON with the inputs filled in
}

// fetchFirstPage starts a login with the journey s.Journey and returns its first page: the authId
// and the callbacks.
func fetchFirstPage(ctx context.Context, r *connRing, s Server) (*page, error) {
	path := s.authenticatePath()
	status, body, err := r.send(ctx, request{path: path})
	if err != nil {
		return nil, err
	}
	return parsePage(path, status, body)
}

// parsePage extracts a login page (the authId and the callbacks) from a response of the
// authenticate endpoint at path. It returns an error unless the response is a 200 with an authId.
func parsePage(path string, status int, body []byte) (*page, error) {
	var resp struct {
		AuthID    string          `json:"authId"`
		Callbacks json.RawMessage `json:"callbacks"`
	}
	if status != 200 || json.Unmarshal(body, &resp) != nil || resp.AuthID == "" {
		return nil, wrongResponseError("page", status, body)
	}
	return &page{path: path, authID: resp.AuthID, callbacks: bytes.Clone(resp.Callbacks)}, nil
}

// startLogin starts a new login, checks that its first page is p, and returns the authId.
func (p *page) startLogin(ctx context.Context, r *connRing) (string, error) {
	status, body, err := r.send(ctx, request{path: p.path})
	if err != nil {
		return "", err
	}
	authID, ok := p.matchResponse(status, body)
	if !ok {
		return "", wrongResponseError("start", status, body)
	}
	return authID, nil
}

// matchResponse reports whether a response shows page p, and if so returns the response's authId.
// It searches the body without decoding it.
func (p *page) matchResponse(status int, body []byte) (authID string, ok bool) {
	_, rest, found := bytes.Cut(body, []byte(`"authId":"`))
	if status != 200 || !found || !bytes.Contains(body, p.callbacks) {
		return "", false
	}
	end := bytes.IndexByte(rest, '"')
	if end <= 0 || bytes.Count(rest[:end], []byte(".")) != 2 {
		return "", false
	}
	return string(rest[:end]), true
}

// submitAnswers sends the page's prepared answers with authID, and returns the response's status
// code and body.
func (p *page) submitAnswers(ctx context.Context, r *connRing, authID string) (int, []byte, error) {
	body := make([]byte, 0, len(authID)+len(p.answeredCallbacks)+32)
	body = append(body, `{"authId":"`...)
	body = append(body, authID...)
	body = append(body, `","callbacks":`...)
	body = append(body, p.answeredCallbacks...)
	return r.send(ctx, request{path: p.path, body: append(body, '}')})
}

// prepareAnswers fills in the page's callbacks with the user's name and password, and with the
// first option of each choice or confirmation. It returns an error for other input callbacks, or if
// the page has no input.
func (p *page) prepareAnswers(user User) error {
	var callbacks []map[string]any
	if err := json.Unmarshal(p.callbacks, &callbacks); err != nil {
		return fmt.Errorf("read callbacks: %w", err)
	}
	hasInput := false
	for _, callback := range callbacks {
		ok := false
		switch callback["type"] {
		case "TextOutputCallback":
			continue
		case "NameCallback":
			ok = setInput(callback, user.Name)
		case "PasswordCallback":
			ok = user.Password != "" && setInput(callback, string(user.Password))
		case "ChoiceCallback", "ConfirmationCallback":
			ok = setInput(callback, 0)
		}
		if !ok {
			return fmt.Errorf("unsupported callback %v; bench fills in only names, passwords of its users, choices and confirmations", callback["type"])
		}
		hasInput = true
	}
	if !hasInput {
		return errors.New("the page has no input callback")
	}
	var err error
	p.answeredCallbacks, err = json.Marshal(callbacks)
	return err
}

// setInput sets the value of a callback's input. It returns false unless the callback has exactly
// one input.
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

// parseSessionToken returns the session token from the response that completes a login. It returns
// an error unless the response reports a successful login to realm.
func parseSessionToken(realm string, status int, body []byte) (string, error) {
	var resp struct {
		TokenID    string `json:"tokenId"`
		SuccessURL string `json:"successUrl"`
		Realm      string `json:"realm"`
	}
	if status != 200 || json.Unmarshal(body, &resp) != nil || resp.TokenID == "" || resp.SuccessURL == "" || resp.Realm != cmp.Or(realm, "/") {
		return "", wrongResponseError("login", status, body)
	}
	return resp.TokenID, nil
}

// LoginSubject returns a benchmark case whose operation is one complete login: it starts the
// journey, submits every page and checks the session token. Each worker records one login during
// setup, and every measured login must show the same pages.
func LoginSubject(name string, s Server, user User) Subject {
	return s.newSubject(name, func(ctx context.Context, r *connRing) (func(context.Context) error, error) {
		pages, _, err := recordLogin(ctx, r, s, user)
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context) error { return replayLogin(ctx, r, s.Realm, pages) }, nil
	})
}

const maxPages = 50

// errLoop means that a journey returned to its first page.
var errLoop = errors.New("the journey restarts instead of ending")

// recordLogin logs the user in once, and returns the journey's pages and the session token. If the
// journey returns to its first page, recordLogin returns the pages so far and errLoop.
func recordLogin(ctx context.Context, r *connRing, s Server, user User) (pages []*page, token string, err error) {
	p, err := fetchFirstPage(ctx, r, s)
	if err != nil {
		return nil, "", err
	}
	for len(pages) == 0 || !bytes.Equal(p.callbacks, pages[0].callbacks) {
		if len(pages) == maxPages {
			return nil, "", fmt.Errorf("the journey has more than %d pages", maxPages)
		}
		if err := p.prepareAnswers(user); err != nil {
			return nil, "", err
		}
		pages = append(pages, p)
		status, body, err := p.submitAnswers(ctx, r, p.authID)
		if err != nil {
			return nil, "", err
		}
		if token, err := parseSessionToken(s.Realm, status, body); err == nil {
			return pages, token, nil
		}
		if p, err = parsePage(p.path, status, body); err != nil {
			return nil, "", err
		}
	}
	return pages, "", errLoop
}

// replayLogin performs one complete login with the pages that recordLogin returned, and checks
// every response.
func replayLogin(ctx context.Context, r *connRing, realm string, pages []*page) error {
	authID, err := pages[0].startLogin(ctx, r)
	if err != nil {
		return err
	}
	for i, p := range pages {
		status, body, err := p.submitAnswers(ctx, r, authID)
		if err != nil {
			return err
		}
		if i == len(pages)-1 {
			_, err := parseSessionToken(realm, status, body)
			return err
		}
		var ok bool
		if authID, ok = pages[i+1].matchResponse(status, body); !ok {
			return wrongResponseError("journey", status, body)
		}
	}
	return nil
}

// The step subject abandons a login after this many steps or at this age. Starting logins then
// accounts for about 1% of the requests, and no login reaches the realm's journey timeout.
const (
	maxStepsPerLogin = 100
	maxLoginAge      = time.Minute
)

var errSameAuthID = errors.New("step: the response has the same authId as the request")

// StepSubject returns a benchmark case whose operation submits one step in the middle of a login
// and checks that the response is the next page. It uses s.LoopJourney, which endlessly asks for a
// name, a choice and a confirmation.
func StepSubject(name string, s Server) Subject {
	s.Journey = s.LoopJourney
	return s.newSubject(name, func(ctx context.Context, r *connRing) (func(context.Context) error, error) {
		pages, _, err := recordLogin(ctx, r, s, User{Name: "bench"})
		if !errors.Is(err, errLoop) {
			return nil, errors.Join(errors.New("the journey does not loop"), err)
		}
		w := &loopWorker{conns: r, pages: pages}
		return w.submitStep, nil
	})
}

// loopWorker tracks one worker's position in the endless journey of StepSubject.
type loopWorker struct {
	conns *connRing
	pages []*page // the journey's pages, in order

	authID    string // identifies the current step; empty if no login is in progress
	pageIndex int    // index of the current page in pages
	steps     int    // number of steps submitted in the current login
	startedAt time.Time
}

// submitStep submits the current page and checks that the response is the next page with a new
// authId. It first starts a new login if there is none, or if the current login has reached its
// step or age limit.
func (w *loopWorker) submitStep(ctx context.Context) error {
	if w.authID == "" || w.steps == maxStepsPerLogin || time.Since(w.startedAt) > maxLoginAge {
		if err := w.startLogin(ctx); err != nil {
			return err
		}
	}
	prevAuthID := w.authID
	w.authID = "" // after an error, the next call starts a new login
	status, body, err := w.pages[w.pageIndex].submitAnswers(ctx, w.conns, prevAuthID)
	if err != nil {
		return err
	}
	next := (w.pageIndex + 1) % len(w.pages)
	nextAuthID, ok := w.pages[next].matchResponse(status, body)
	if !ok {
		return wrongResponseError("step", status, body)
	}
	if nextAuthID == prevAuthID {
		return errSameAuthID
	}
	w.authID, w.pageIndex, w.steps = nextAuthID, next, w.steps+1
	return nil
}

// startLogin starts a new login of the endless test journey, and resets the worker to that login's
// first page.
func (w *loopWorker) startLogin(ctx context.Context) error {
	authID, err := w.pages[0].startLogin(ctx, w.conns)
	if err != nil {
		return err
	}
	w.authID, w.pageIndex, w.steps, w.startedAt = authID, 0, 0, time.Now()
	return nil
}
