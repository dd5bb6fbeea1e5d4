package authz

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"sojourn/actors/access"
	"sojourn/actors/transaction"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/policy"
)

// The limits of one request.
const (
	maxResources    = 1000
	maxTransactions = 16
)

// request is the body of an evaluation.
type request struct {
	Resources   []string
	Application string
	Subject     *struct {
		SSOToken *session.TokenID
		Claims   map[string]values
		JWT      string
	}
	Environment map[string]values
}

// values holds the text of a JSON string, number or boolean, or of those in an array.
type values []string

func (v *values) UnmarshalJSON(raw []byte) error {
	var decoded any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if err := decoder.Decode(&decoded); err != nil {
		return err
	}
	elements, isArray := decoded.([]any)
	if !isArray {
		elements = []any{decoded}
	}
	*v = values{}
	for _, element := range elements {
		switch element.(type) {
		case string, json.Number, bool:
			*v = append(*v, fmt.Sprint(element))
		}
	}
	return nil
}

func readRequest(r *api.Request) (req request, err error) {
	body, err := r.Body()
	if err != nil {
		return req, err
	}
	if json.Unmarshal(body, &req) != nil {
		return req, api.BadRequest("The body must be a JSON object with a list of resources, and may have an application, a subject and an environment")
	}
	if req.Resources == nil || len(req.Resources) > maxResources {
		return req, api.InvalidAttribute("resources", fmt.Sprintf("must be a list of at most %d resources", maxResources))
	}
	req.Application = cmp.Or(req.Application, policy.StockSet)
	return req, nil
}

func (req request) transactionIDs() (ids []transaction.ID) {
	for _, text := range req.Environment["TxId"] {
		if id, err := transaction.ParseID(text); err == nil && len(ids) < maxTransactions {
			ids = append(ids, id)
		}
	}
	return ids
}

// claims returns those of the subject. As in PingAM, the caller vouches for them, so a JWT's signature is not checked.
func (req request) claims() (map[string][]string, error) {
	if req.Subject == nil {
		return nil, nil
	}
	var inJWT map[string]values
	if req.Subject.JWT != "" {
		_, rest, _ := strings.Cut(req.Subject.JWT, ".")
		encoded, _, _ := strings.Cut(rest, ".")
		if payload, err := base64.RawURLEncoding.DecodeString(encoded); err != nil || json.Unmarshal(payload, &inJWT) != nil {
			return nil, api.InvalidAttribute("subject", "the jwt is not a signed JSON Web Token")
		}
	}
	all := map[string][]string{}
	for _, claims := range []map[string]values{req.Subject.Claims, inJWT} {
		for name, list := range claims {
			all[name] = append(all[name], list...)
		}
	}
	return all, nil
}

var errInvalidSubject = api.InvalidAttribute("subject", "the ssoToken is not that of a valid session")

// findSession returns the session of the subject, which by default is the caller. ok is false if it has none.
func (req request) findSession(r *api.Request) (sess session.Session, ok bool, err error) {
	switch {
	case req.Subject == nil:
		if sess, err = r.CallerSession(); errors.Is(err, session.ErrNotFound) { // such as the operator
			return sess, false, nil
		}
	case req.Subject.SSOToken != nil:
		if sess, err = r.Session(*req.Subject.SSOToken); errors.Is(err, session.ErrNotFound) {
			return sess, false, errInvalidSubject
		}
	case req.Subject.Claims == nil && req.Subject.JWT == "":
		return sess, false, api.InvalidAttribute("subject", "must have an ssoToken, claims or a jwt")
	default:
		return sess, false, nil
	}
	return sess, err == nil, err
}

// describeSubject fills in the evaluation's request. It reads the account each time, so that changes apply at once.
func (e *evaluation) describeSubject(r *api.Request, body request) error {
	claims, err := body.claims()
	if err != nil {
		return err
	}
	e.request = policy.Request{
		Realm: r.Realm, Claims: claims, Now: r.Now,
		IP: cmp.Or(body.Environment["requestIp"]...), DNSName: cmp.Or(body.Environment["requestDnsName"]...),
	}
	if scopes := body.Environment["scope"]; scopes != nil {
		e.request.Scopes = append([]string{}, strings.Fields(strings.Join(scopes, " "))...)
	}
	sess, ok, err := body.findSession(r)
	if !ok {
		return err
	}
	settings, err := r.RealmSettings(sess.Principal.Realm)
	if err != nil {
		return err
	}
	d, user, err := access.Check(r.Context(), e.User, &access.Request{Session: &sess, Settings: settings, Now: r.Now})
	switch {
	case err != nil:
		return err
	case d.Outcome == access.NeedsMFA:
		return api.InvalidAttribute("subject", "the session does not meet the realm's MFA policy, so the user must log in again")
	case d.Outcome != access.Allowed:
		return errInvalidSubject
	}
	e.subject = &sess
	e.request.Session = access.DescribeSession(sess, user, settings)
	e.request.IP = cmp.Or(e.request.IP, sess.Properties[session.PropertyHost])
	return nil
}
