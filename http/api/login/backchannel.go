package login

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"

	"sojourn/actors/journey"
	"sojourn/actors/transaction"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
)

// This file implements PingAM's back channel, with which an application creates a transaction for a
// user to approve and polls its result. The caller needs an OAuth 2.0 access token with
// backChannelScope, an administrator's session or the operator token.

const backChannelScope = "back_channel_authentication"

// authorizeBackChannel checks the caller's credential, and sets r.CallerID.
func (h *handler) authorizeBackChannel(r *api.Request) (err error) {
	if _, otherBearer := r.IsOperator(); otherBearer == nil || h.AuthorizeService == nil {
		return r.Authorize(api.Admin)
	}
	r.CallerID, err = h.AuthorizeService(r, backChannelScope)
	return err
}

// listBackChannelCalls returns the handlers below authenticate/backchannel, by name.
func (h *handler) listBackChannelCalls() map[string]func(*api.Request, []byte) error {
	return map[string]func(*api.Request, []byte) error{"initialize": h.initiateTransaction, "info": h.getTransactionInfo}
}

// serveBackChannel serves authenticate/backchannel/initialize and /info, with which applications
// create a transaction for a user to approve and query its result.
func (h *handler) serveBackChannel(r *api.Request) error {
	if len(r.Path) != 2 || r.Path[0] != "backchannel" || h.Transactions == nil {
		return api.NotFound(r.Path[0])
	}
	run := h.listBackChannelCalls()[r.Path[1]]
	if run == nil {
		return api.NotFound(r.Path[1])
	}
	if r.HTTP.Method != http.MethodPost {
		return methodNotAllowed(r)
	}
	if err := h.authorizeBackChannel(r); err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	return run(r, body)
}

// subject identifies a user in back-channel requests and responses.
type subject struct {
	Type string `json:"type"`
	Name string `json:"name"`
}

func badTransaction(format string, args ...any) api.Error {
	return api.BadRequest(fmt.Sprintf(format, args...))
}

// initiateTransaction creates a transaction for a user to approve, and responds with its ID and
// login URL. In addition to PingAM's fields, the body may have "session", the handle of the session
// in which the user must approve.
func (h *handler) initiateTransaction(r *api.Request, body []byte) error {
	var req struct {
		Type       string          `json:"type"`
		Value      string          `json:"value"`
		Subject    *subject        `json:"subject"`
		Data       json.RawMessage `json:"data"`
		AllowRetry bool            `json:"allowRetry"`
		TrackingID string          `json:"trackingId"`
		Session    session.Handle  `json:"session"`
	}
	if err := json.Unmarshal(body, &req); err != nil {
		return api.ErrNotJSON
	}
	txnReq := transaction.Request{Tree: req.Value, Session: req.Session, Data: req.Data, Retry: req.AllowRetry, TrackingID: req.TrackingID}
	if req.Type != "service" {
		return badTransaction("type: must be service")
	}
	if req.Subject != nil {
		if req.Subject.Name == "" || cmp.Or(req.Subject.Type, "user") != "user" {
			return badTransaction("subject: must have the type user and a name")
		}
		txnReq.Subject = req.Subject.Name
	}
	if err := txnReq.Validate(); err != nil {
		return badTransaction("%v", err)
	}
	id, err := h.Transactions.Initiate(r.Context(), r.Realm, txnReq)
	if err != nil {
		return err
	}
	loginURL, err := id.StartURL(cmp.Or(r.Settings.LoginPage, r.Base+"/XUI/"), r.Realm)
	if err != nil {
		return fmt.Errorf("realm %s: %w", r.Realm, err)
	}
	resp := struct {
		Transaction string `json:"transaction"`
		RedirectURI string `json:"redirectUri"`
	}{id.String(), loginURL}
	return api.WriteJSON(r, resp)
}

// getTransactionInfo responds with the state and result of the transaction whose ID is in the body.
func (h *handler) getTransactionInfo(r *api.Request, body []byte) error {
	rawID, err := wire.Member(body, "transaction")
	if err != nil {
		return err
	}
	id, err := transaction.ParseID(rawID)
	if err != nil {
		return err
	}
	found, err := h.Transactions.Get(r.Context(), r.Realm, id)
	if err != nil {
		return err
	}
	resp := struct {
		State      transaction.State  `json:"state"`
		Result     transaction.Result `json:"result"`
		Tracking   []string           `json:"auditTrackingIds"`
		Type       string             `json:"type"`
		Value      string             `json:"value"`
		Subject    *subject           `json:"subject,omitempty"`
		Properties map[string]string  `json:"sessionProperties"`
	}{
		State: found.State, Result: found.Result, Tracking: []string{cmp.Or(found.Request.TrackingID, rawID)},
		Type: "service", Value: found.Request.Tree, Properties: found.Properties,
	}
	if found.Request.Subject != "" {
		resp.Subject = &subject{"user", found.Request.Subject}
	}
	if resp.Properties == nil {
		resp.Properties = map[string]string{}
	}
	return api.WriteJSON(r, resp)
}

// beginTransaction starts the approval of a transaction, an operation that the user confirms by
// completing a journey. It takes the transaction's ID from idx and changes idx to select that
// journey. It returns nil if idx has no transaction ID.
func (h *handler) beginTransaction(r *api.Request, idx *authIndex, current *session.Session) (*journey.Transaction, error) {
	if idx.transactionID == "" {
		return nil, nil //nolint:nilnil // nil means that the login is not for a transaction
	}
	if h.Transactions == nil {
		return nil, errIndexDenied
	}
	id, err := transaction.ParseID(idx.transactionID)
	if err != nil {
		return nil, err
	}
	tree, txn, err := h.Transactions.Begin(r.Context(), r.Realm, id, current)
	if err != nil {
		return nil, err
	}
	idx.tree, idx.criteria = tree, nil
	return &txn, nil
}
