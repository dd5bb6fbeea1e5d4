package client

import (
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

// postSessionAction posts an _action to the sessions endpoint with the given resource version, and
// decodes the JSON response. req.token selects the session.
func postSessionAction[T any](ctx context.Context, c *Client, action, version string, req request) (T, error) {
	req.method, req.version, req.path = http.MethodPost, version, cmp.Or(req.path, realmPath("")+"/sessions")
	if req.query == nil {
		req.query = url.Values{}
	}
	req.query.Set("_action", action)
	if req.body == nil {
		req.body = []byte("{}")
	}
	return doJSON[T](ctx, c, req)
}

// Validate checks whether token belongs to a valid session, and resets the session's idle time. Use
// Peek to leave the idle time unchanged.
func (c *Client) Validate(ctx context.Context, token wire.TokenID) (wire.Validation, error) {
	return postSessionAction[wire.Validation](ctx, c, "validate", "4.0", request{token: token})
}

// Peek checks whether token belongs to a valid session, without resetting the session's idle time.
func (c *Client) Peek(ctx context.Context, token wire.TokenID) (wire.Validation, error) {
	return postSessionAction[wire.Validation](ctx, c, "validate", "4.0", request{token: token, query: url.Values{"refresh": {"false"}}})
}

// Info returns information about the session of token. It returns an *Error with status 401 if the
// token is invalid.
func (c *Client) Info(ctx context.Context, token wire.TokenID) (wire.SessionInfo, error) {
	return postSessionAction[wire.SessionInfo](ctx, c, "getSessionInfo", "4.0", request{token: token})
}

// InfoAndTouch returns information about the session of token, and resets the session's idle time.
func (c *Client) InfoAndTouch(ctx context.Context, token wire.TokenID) (wire.SessionInfo, error) {
	return postSessionAction[wire.SessionInfo](ctx, c, "getSessionInfoAndResetIdleTime", "4.0", request{token: token})
}

// Refresh resets a session's idle time and returns its timeouts. If the token is invalid, the
// result has an empty UID.
func (c *Client) Refresh(ctx context.Context, token wire.TokenID) (wire.Refreshed, error) {
	return postSessionAction[wire.Refreshed](ctx, c, "refresh", "3.1", request{token: token})
}

// Logout ends the session of token. It reports whether such a session existed.
func (c *Client) Logout(ctx context.Context, token wire.TokenID) (ended bool, err error) {
	resp, err := postSessionAction[struct{ Result string }](ctx, c, "logout", "3.1", request{token: token})
	return resp.Result == "Successfully logged out", err
}

// SessionProperties returns the session properties that the realm's settings expose to clients.
func (c *Client) SessionProperties(ctx context.Context, token wire.TokenID) (wire.Properties, error) {
	return postSessionAction[wire.Properties](ctx, c, "getSessionProperties", "3.1", request{token: token})
}

// SetSessionProperties updates session properties; an empty value removes a property. It returns
// all properties that the realm's settings expose to clients.
func (c *Client) SetSessionProperties(ctx context.Context, token wire.TokenID, changes wire.Properties) (wire.Properties, error) {
	return postSessionAction[wire.Properties](ctx, c, "updateSessionProperties", "3.1", request{token: token, body: wire.AppendProperties(nil, changes)})
}

// SessionQuery selects server-side sessions of a realm. Client-side sessions cannot be listed.
type SessionQuery struct {
	// Username and Handle filter the sessions by user and by session handle. An empty value matches
	// all sessions.
	Username, Handle string
	// PageSize is the number of sessions to fetch per request. Zero means the server's default.
	PageSize int
}

// Sessions yields the realm's sessions that match q, with their handles, in no particular order. An
// error ends the sequence. The request uses the client's administrative credentials.
func (c *Client) Sessions(ctx context.Context, realm string, q SessionQuery) iter.Seq2[wire.SessionInfo, error] {
	var terms []string
	if q.Username != "" {
		terms = append(terms, "username eq "+quoteFilterValue(q.Username))
	}
	if q.Handle != "" {
		terms = append(terms, "sessionHandle eq "+quoteFilterValue(q.Handle))
	}
	query := url.Values{"_queryFilter": {cmp.Or(strings.Join(terms, " and "), "true")}}
	if q.PageSize > 0 {
		query.Set("_pageSize", strconv.Itoa(q.PageSize))
	}
	return queryPages[wire.SessionInfo](ctx, c, request{path: realmPath(realm) + "/sessions", version: "3.1", query: query})
}

// SessionsOf lists the server-side sessions of a user.
func (c *Client) SessionsOf(ctx context.Context, realm, username string) ([]wire.SessionInfo, error) {
	var sessions []wire.SessionInfo
	for s, err := range c.Sessions(ctx, realm, SessionQuery{Username: username}) {
		if err != nil {
			return nil, err
		}
		sessions = append(sessions, s)
	}
	return sessions, nil
}

// LogoutByHandle ends the sessions with the given handles. The result maps each handle to true if
// its session no longer exists.
func (c *Client) LogoutByHandle(ctx context.Context, handles ...string) (map[string]bool, error) {
	body, err := amjson.Marshal(map[string][]string{"sessionHandles": append([]string{}, handles...)})
	if err != nil {
		return nil, err
	}
	resp, err := postSessionAction[struct{ Result map[string]bool }](ctx, c, "logoutByHandle", "3.1", request{admin: true, body: body})
	return resp.Result, err
}

// LogoutByUser ends all sessions of a user.
func (c *Client) LogoutByUser(ctx context.Context, realm, username string) error {
	body, err := amjson.Marshal(map[string]string{"username": username})
	if err != nil {
		return err
	}
	_, err = postSessionAction[json.RawMessage](ctx, c, "logoutByUser", "5.1", request{path: realmPath(realm) + "/sessions", admin: true, body: body})
	return err
}

// quoteFilterValue returns s as a quoted string literal for a _queryFilter expression.
func quoteFilterValue(s string) string {
	return `"` + strings.NewReplacer(`"`, `\"`, `\`, `\\`).Replace(s) + `"`
}
