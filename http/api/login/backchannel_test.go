package login_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/transaction"
	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
)

// oneTransaction is a transaction store that holds a single transaction with a fixed ID.
type oneTransaction struct {
	id  transaction.ID
	has transaction.Transaction
}

func (o *oneTransaction) Initiate(_ context.Context, r realm.Name, q transaction.Request) (transaction.ID, error) {
	o.has = transaction.New(r, q)
	return o.id, nil
}

func (o *oneTransaction) Get(_ context.Context, r realm.Name, id transaction.ID) (transaction.Transaction, error) {
	if id != o.id || r != o.has.Realm {
		return transaction.Transaction{}, transaction.ErrUnknown
	}
	return o.has, nil
}

func (o *oneTransaction) Begin(_ context.Context, r realm.Name, id transaction.ID, x *session.Session) (string, journey.Transaction, error) {
	if id != o.id {
		return "", journey.Transaction{}, transaction.ErrUnknown
	}
	var err error
	o.has, err = o.has.Begin(r, x)
	return o.has.Request.Tree, journey.Transaction{Key: id.StoreKey(), User: o.has.RequiredUser(x), Known: x != nil}, err
}

// fakeApprovalJourneys is a fake journey service. Each login starts with a name callback and ends by approving the transaction.
type fakeApprovalJourneys struct{ started journey.StartRequest }

func (a *fakeApprovalJourneys) Start(_ context.Context, r journey.StartRequest) (journey.Reply, error) {
	a.started = r
	return journey.Reply{Realm: r.Realm, Ref: journey.Ref{Realm: r.Realm, Step: 1, Started: apitest.Noon, Expires: apitest.Noon.Add(1e11)}, Ask: &journey.Ask{
		Callbacks: []callback.Callback{callback.NewName("Name", "")},
	}}, nil
}

func (a *fakeApprovalJourneys) Resume(_ context.Context, r journey.ResumeRequest) (journey.Reply, error) {
	return journey.Reply{Realm: r.Ref.Realm, Done: &journey.Done{Success: true, URL: "/paid", NoSession: true, Transaction: true}}, nil
}

func (a *fakeApprovalJourneys) ResumeSuspended(context.Context, journey.ResumeSuspendedRequest) (journey.Reply, error) {
	return journey.Reply{}, errors.New("nothing is suspended")
}

func TestBackChannel(t *testing.T) {
	one, runs := &oneTransaction{id: transaction.ID{6: 0x40, 8: 0x80, 15: 1}}, &fakeApprovalJourneys{}
	r := apitest.New(t, func(c *apitest.Config) { c.Login.Transactions, c.Login.Journeys = one, runs })
	const (
		base = "/realms/root/realms/alpha/authenticate/backchannel/"
		id   = "00000000-0000-4000-8000-000000000001"
	)
	user, _ := r.Login("/alpha", "demo")
	admin, _ := r.Login("/", "admin", apitest.AsAdmin)
	ask := func(name, body string, token session.TokenID) apitest.Request {
		return apitest.Request{Path: base + name, Cookie: token, Body: body}
	}
	const wanted = `{"type":"service","value":"Pay","subject":{"type":"user","name":"demo"},"data":{"amount":5},"trackingId":"order-7"}`
	for name, token := range map[string]session.TokenID{"a stranger": "", "a user": user} {
		want := 401
		if token != "" {
			want = 403
		}
		for _, what := range []string{"initialize", "info"} {
			if w := r.Do(ask(what, wanted, token)); w.Code != want {
				t.Errorf("%s, %s: %d %s", name, what, w.Code, w.Body)
			}
		}
	}
	r.Expect("initialize", ask("initialize", wanted, admin), 200, `{"transaction":"`+id+`",`+
		`"redirectUri":"/am/XUI/?authIndexType=transaction&authIndexValue=`+id+`&realm=%2Falpha"}`)
	info := func(state, result string) string {
		return `{"state":"` + state + `","result":"` + result + `","auditTrackingIds":["order-7"],"type":"service","value":"Pay",` +
			`"subject":{"type":"user","name":"demo"},"sessionProperties":{}}`
	}
	asks := `{"transaction":"` + id + `"}`
	r.Expect("info", ask("info", asks, admin), 200, info("CREATED", "UNKNOWN"))
	for name, body := range map[string]string{
		"no type": `{"value":"Pay"}`, "no tree": `{"type":"service"}`, "no name": `{"type":"service","value":"Pay","subject":{"type":"user"}}`,
		"another subject": `{"type":"service","value":"Pay","subject":{"type":"group","name":"x"}}`,
		"a session":       `{"type":"service","value":"Pay","session":"x"}`, "data": `{"type":"service","value":"Pay","data":[]}`,
		"a record's name": `{"type":"service","value":"Pay","trackingId":"a b"}`, "not JSON": `{`,
	} {
		if w := r.Do(ask("initialize", body, admin)); w.Code != 400 {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
	for name, a := range map[string]apitest.Request{
		"nothing of that name": ask("other", wanted, admin), "nothing below": {Path: "/authenticate/other", Body: wanted, Cookie: admin},
	} {
		if w := r.Do(a); w.Code != 404 {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
	if w := r.Do(ask("info", `{"transaction":"`+strings.Replace(id, "1", "2", 1)+`"}`, admin)); w.Code != 400 {
		t.Errorf("info of an unknown transaction: got %d %s, want 400", w.Code, w.Body)
	}

	const authenticate = "/realms/root/realms/alpha/authenticate"
	begin := authenticate + "?authIndexType=transaction&authIndexValue=" + id
	w := r.Do(apitest.Request{Path: begin, Cookie: user})
	if got := runs.started; w.Code != 200 || got.Tree != "Pay" || got.Transaction == nil || got.Transaction.User != "demo" || !got.Transaction.Known || !got.ForceAuth {
		t.Fatalf("starting the transaction: got %d %s, start request %+v", w.Code, w.Body, got)
	}
	authID, _, _ := strings.Cut(strings.TrimPrefix(w.Body.String(), `{"authId":"`), `"`)
	answer := `{"authId":"` + authID + `","callbacks":[{"type":"NameCallback","input":[{"name":"IDToken1","value":"x"}]}]}`
	r.Expect("approved: the session stays", apitest.Request{Path: authenticate, Cookie: user, Body: answer}, 200,
		`{"tokenId":"`+string(user)+`","successUrl":"/paid","realm":"/alpha"}`)
	r.Expect("approved without a session", apitest.Request{Path: authenticate, Body: answer}, 200, `{"successUrl":"/paid","realm":"/alpha"}`)

	advised := authenticate + "?authIndexType=composite_advice&authIndexValue=%3CAdvices%3E%3CAttributeValuePair%3E%3CAttribute%20name%3D%22TransactionConditionAdvice%22%2F%3E%3CValue%3E" +
		id + "%3C%2FValue%3E%3C%2FAttributeValuePair%3E%3C%2FAdvices%3E"
	runs.started = journey.StartRequest{}
	if w := r.Do(apitest.Request{Path: advised, Cookie: user}); w.Code != 200 || runs.started.Transaction == nil {
		t.Errorf("by advice: %d %s", w.Code, w.Body)
	}
	other, _ := r.Login("/alpha", "other")
	r.Expect("as another user", apitest.Request{Path: begin, Cookie: other}, 401, `{"code":401,"reason":"Unauthorized","message":"the transaction is for another session"}`)
	one.has, _ = one.has.Complete(true, map[string]string{"a": "b"}, "x")
	r.Expect("over", apitest.Request{Path: begin, Cookie: user}, http.StatusBadRequest, `{"code":400,"reason":"Bad Request","message":"the transaction is unknown or has ended"}`)
	r.Expect("info of it", ask("info", asks, admin), 200, strings.Replace(info("COMPLETED", "APPROVED"), `{}`, `{"a":"b"}`, 1))

	off := apitest.New(t)
	off.Expect("where there are none", apitest.Request{Path: begin}, 400, `{"code":400,"reason":"Bad Request","message":"Authentication Type Denied"}`)
}
