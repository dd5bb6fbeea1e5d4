package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

// Journey specifies which journey to run for a login, and with which options.
type Journey struct {
	// Realm is a realm path such as "/alpha"; empty means the top-level realm. Tree is the
	// journey's name; empty means the realm's default journey.
	Realm, Tree string
	// If Username is set, Username and Password are sent in headers and answer the journey's first
	// name and password callbacks (zero-page login).
	Username string
	Password wire.Password
	// NoSession and ForceAuth set PingAM's query parameters of the same names. NoSession logs in
	// without creating a session, and ForceAuth runs the journey even if a session exists.
	NoSession, ForceAuth bool
	// Query holds additional query parameters, such as goto or locale.
	Query url.Values
	// Session is the token of an existing session to send with the login requests.
	Session wire.TokenID
}

const maxLoginSteps = 100

// ErrTooLong means that a login did not finish within 100 steps.
var ErrTooLong = errors.New("client: the journey does not end")

// Start begins a login. The reply is either a step to answer or a success. A failed login is
// returned as an *Error.
func (c *Client) Start(ctx context.Context, j Journey) (wire.Reply, error) {
	query := url.Values{}
	maps.Copy(query, j.Query)
	if j.Tree != "" {
		query.Set("authIndexType", "service")
		query.Set("authIndexValue", j.Tree)
	}
	if j.NoSession {
		query.Set("noSession", "true")
	}
	if j.ForceAuth {
		query.Set("ForceAuth", "true")
	}
	header := map[string]string{}
	if j.Username != "" {
		header["X-OpenAM-Username"] = mime.BEncoding.Encode("UTF-8", j.Username)
		header["X-OpenAM-Password"] = mime.BEncoding.Encode("UTF-8", string(j.Password))
	}
	return c.authenticate(ctx, request{path: realmPath(j.Realm) + "/authenticate", query: query, token: j.Session, header: header})
}

// Next continues a login by submitting step, whose callback inputs the caller has filled in.
func (c *Client) Next(ctx context.Context, realm string, step wire.Step) (wire.Reply, error) {
	return c.Answer(ctx, Journey{Realm: realm}, step)
}

// Answer continues a login by submitting step, like Next, but also sends the existing session
// j.Session, as a browser's cookie would. Only j.Realm and j.Session are used, because the other
// options were sent when the login started.
func (c *Client) Answer(ctx context.Context, j Journey, step wire.Step) (wire.Reply, error) {
	return c.authenticate(ctx, request{path: realmPath(j.Realm) + "/authenticate", token: j.Session, body: wire.AppendStep(nil, step)})
}

// authenticate posts req to the authenticate endpoint and decodes the reply. A failed login is
// returned as an *Error.
func (c *Client) authenticate(ctx context.Context, req request) (wire.Reply, error) {
	req.method, req.version, req.contentType = http.MethodPost, "2.1", "application/json"
	resp, err := c.do(ctx, req)
	if err != nil {
		return wire.Reply{}, err
	}
	reply, err := wire.DecodeReply(resp.body)
	switch {
	case resp.status >= http.StatusBadRequest && (err != nil || reply.Step == nil):
		return wire.Reply{}, errorFromResponse(resp)
	case err != nil:
		return wire.Reply{}, fmt.Errorf("client: decode the response to authenticate: %w", err)
	case reply.Failure != nil:
		return wire.Reply{}, errorFromResponse(resp)
	}
	return reply, nil
}

// Login runs a journey from start to finish and calls fillInputs to answer each step. If fillInputs
// returns an error, Login stops and returns that error.
func (c *Client) Login(ctx context.Context, j Journey, fillInputs func(*wire.Step) error) (wire.Success, error) {
	reply, err := c.Start(ctx, j)
	for range maxLoginSteps {
		if err != nil {
			return wire.Success{}, err
		}
		if reply.Success != nil {
			return *reply.Success, nil
		}
		if err := fillInputs(reply.Step); err != nil {
			return wire.Success{}, err
		}
		reply, err = c.Answer(ctx, j, *reply.Step)
	}
	return wire.Success{}, ErrTooLong
}

// Credentials returns a function for Client.Login that fills in the username and password callbacks
// of a step and leaves all other callbacks unchanged.
func Credentials(username string, password wire.Password) func(*wire.Step) error {
	return func(step *wire.Step) error {
		for i := range step.Callbacks {
			cb := &step.Callbacks[i]
			if len(cb.Input) == 0 {
				continue
			}
			switch cb.Type {
			case "NameCallback", "ValidatedCreateUsernameCallback":
				cb.Input[0].Value = username
			case "PasswordCallback", "ValidatedCreatePasswordCallback":
				cb.Input[0].Value = string(password)
			}
		}
		return nil
	}
}
