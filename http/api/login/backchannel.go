package login

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"

	"sojourn/actors/journey"
	"sojourn/actors/transaction"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
)

// The back channel of transactions (am-contract section 1.8). With AM its caller
// has an OAuth 2.0 token of a certain scope; here, where there is no OAuth 2.0,
// it is an administrator or the operator.

// listBackChannelCalls returns the handlers below authenticate/backchannel, by name.
func (h *handler) listBackChannelCalls() map[string]func(*api.Request, []byte) error {
	return map[string]func(*api.Request, []byte) error{"initialize": h.initiate, "info": h.transactionInfo}
}

// backChannel serves authenticate/backchannel/initialize and /info.
func (h *handler) backChannel(r *api.Request) error {
	if len(r.Path) != 2 || r.Path[0] != "backchannel" || h.Transactions == nil {
		return api.NotFound(r.Path[0])
	}
	run := h.listBackChannelCalls()[r.Path[1]]
	if run == nil {
		return api.NotFound(r.Path[1])
	}
	if r.HTTP.Method != http.MethodPost {
		return notPost(r)
	}
	if err := r.Admit(api.Admin); err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	return run(r, body)
}

// subject is a user as the back channel names one.
type subject struct {
	Type string `json:"type"`
	Name string `json:"name"`
}

func badTransaction(format string, args ...any) api.Error {
	return api.BadRequest(fmt.Sprintf(format, args...))
}

// initiate notes a transaction. Beside AM's members the body may have
// "session", the handle of the session that it has to be authorised in.
func (h *handler) initiate(r *api.Request, body []byte) error {
	var in struct {
		Type       string          `json:"type"`
		Value      string          `json:"value"`
		Subject    *subject        `json:"subject"`
		Data       json.RawMessage `json:"data"`
		AllowRetry bool            `json:"allowRetry"`
		TrackingID string          `json:"trackingId"`
		Session    session.Handle  `json:"session"`
	}
	if err := json.Unmarshal(body, &in); err != nil {
		return api.ErrNotJSON
	}
	q := transaction.Request{Tree: in.Value, Session: in.Session, Data: in.Data, Retry: in.AllowRetry, TrackingID: in.TrackingID}
	if in.Type != "service" {
		return badTransaction("type: must be service")
	}
	if in.Subject != nil {
		if in.Subject.Name == "" || cmp.Or(in.Subject.Type, "user") != "user" {
			return badTransaction("subject: must have the type user and a name")
		}
		q.Subject = in.Subject.Name
	}
	if err := q.Validate(); err != nil {
		return badTransaction("%v", err)
	}
	id, err := h.Transactions.Initiate(r.Context(), r.Realm, q)
	if err != nil {
		return err
	}
	where, err := url.Parse(cmp.Or(r.Settings.LoginPage, r.Base+"/XUI/"))
	if err != nil {
		return fmt.Errorf("the login page of realm %s: %w", r.Realm, err)
	}
	asks := where.Query()
	asks.Set("realm", string(r.Realm))
	asks.Set("authIndexType", "transaction")
	asks.Set("authIndexValue", id.String())
	where.RawQuery = asks.Encode()
	out := struct {
		Transaction string `json:"transaction"`
		RedirectURI string `json:"redirectUri"`
	}{id.String(), where.String()}
	return api.AnswerJSON(r, out)
}

func (h *handler) transactionInfo(r *api.Request, body []byte) error {
	text, err := wire.Member(body, "transaction")
	if err != nil {
		return err
	}
	id, err := transaction.ParseID(text)
	if err != nil {
		return err
	}
	found, err := h.Transactions.Get(r.Context(), r.Realm, id)
	if err != nil {
		return err
	}
	out := struct {
		State      transaction.State  `json:"state"`
		Result     transaction.Result `json:"result"`
		Tracking   []string           `json:"auditTrackingIds"`
		Type       string             `json:"type"`
		Value      string             `json:"value"`
		Subject    *subject           `json:"subject,omitempty"`
		Properties map[string]string  `json:"sessionProperties"`
	}{
		State: found.State, Result: found.Result, Tracking: []string{cmp.Or(found.Request.TrackingID, text)},
		Type: "service", Value: found.Request.Tree, Properties: found.Properties,
	}
	if found.Request.Subject != "" {
		out.Subject = &subject{"user", found.Request.Subject}
	}
	if out.Properties == nil {
		out.Properties = map[string]string{}
	}
	return api.AnswerJSON(r, out)
}

// beginTransaction turns what is wanted into the journey that authorises the
// transaction of that id; nil when none is wanted.
func (h *handler) beginTransaction(r *api.Request, wanted *index, current *session.Session) (*journey.Transaction, error) {
	if wanted.transaction == "" {
		return nil, nil //nolint:nilnil // none is wanted
	}
	if h.Transactions == nil {
		return nil, errIndexDenied
	}
	id, err := transaction.ParseID(wanted.transaction)
	if err != nil {
		return nil, err
	}
	tree, t, err := h.Transactions.Begin(r.Context(), r.Realm, id, current)
	if err != nil {
		return nil, err
	}
	wanted.tree, wanted.wanted = tree, nil
	return &t, nil
}
