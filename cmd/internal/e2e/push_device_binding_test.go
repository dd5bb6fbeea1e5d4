package e2e

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"sojourn/actors/callback"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
	"sojourn/internal/users/factor/phonetest"
)

// pushNotification is a notification that a push gateway receives.
type pushNotification struct{ To, ID, Message string }

// startGateway starts a push gateway and configures the cluster to use it. The returned function returns the latest
// notification.
func (c *proxiedCluster) startGateway(t *testing.T) (last func() pushNotification) {
	t.Helper()
	var mu sync.Mutex
	var got pushNotification
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if json.NewDecoder(r.Body).Decode(&got) != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	t.Cleanup(server.Close)
	webhook, err := json.Marshal(map[string]any{
		"url": server.URL, "headers": map[string]string{"Content-Type": "application/json"}, "body": `{"to":"${to}","id":"${id}","message":"${message}"}`,
	})
	must(t, err)
	must(t, c.members[0].client(t).PutWebhook(t.Context(), "/", "push", webhook))
	return func() pushNotification {
		mu.Lock()
		defer mu.Unlock()
		return got
	}
}

// postPhoneRequest sends a phone's request, and reports whether the server accepted it.
func postPhoneRequest(ctx context.Context, post phonetest.Request) (bool, error) {
	body, err := json.Marshal(post)
	if err != nil {
		return false, err
	}
	in, err := http.NewRequestWithContext(ctx, http.MethodPost, post.URL, bytes.NewReader(body))
	if err != nil {
		return false, err
	}
	in.Header = http.Header{"Content-Type": {"application/json"}, "Accept-Api-Version": {phonetest.APIVersion}, "Cookie": {"amlbcookie=01"}}
	out, err := http.DefaultClient.Do(in)
	if err != nil {
		return false, err
	}
	if _ = out.Body.Close(); out.StatusCode != http.StatusOK && out.StatusCode != http.StatusBadRequest {
		return false, fmt.Errorf("a phone is answered %s", out.Status)
	}
	return out.StatusCode == http.StatusOK, nil
}

// phoneUser is a user with a phone, whose requests go to any member.
type phoneUser struct {
	t *testing.T
	c *client.Client
}

// next submits a step with values for its first inputs. If the login fails, the reply has neither a step nor a
// success.
func (u phoneUser) next(step *wire.Step, values ...any) wire.Reply {
	u.t.Helper()
	if step == nil {
		u.t.Fatal("the login has ended, want another step")
	}
	for _, c := range step.Callbacks {
		for i := 0; i < len(c.Input) && len(values) > 0; i++ {
			c.Input[i].Value, values = values[0], values[1:]
		}
	}
	reply, err := u.c.Next(u.t.Context(), "/", *step)
	if !client.IsStatus(err, http.StatusUnauthorized) {
		must(u.t, err)
	}
	return reply
}

func (u phoneUser) begin(tree string, values ...any) *wire.Step {
	u.t.Helper()
	reply, err := u.c.Start(u.t.Context(), client.Journey{Tree: tree})
	must(u.t, err)
	return u.next(reply.Step, values...).Step
}

// callbackOutput returns the named output of a step's first callback of the given type, or "" if there is none.
func callbackOutput(step *wire.Step, of callback.Type, name string) string {
	for _, c := range step.Callbacks {
		if text, _ := c.Out(name).(string); c.Type == of {
			return text
		}
	}
	return ""
}

// TestPushApprovalAndDeviceBindingUnderKills registers a phone for push approval and binds a device key, with each journey store, while members
// are killed. Each response from the phone must count only once.
func TestPushApprovalAndDeviceBindingUnderKills(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts three members")
	b := newProxiedCluster(t)
	last := b.startGateway(t)
	b.admin(t, "", "journeys", "add", "push")
	b.members[0].importJourneys(t, "phones.yaml")
	c, err := client.New(client.Config{Base: b.site + "/am"})
	must(t, err)
	for _, store := range []string{"In-Memory", "CTS", "JWT"} {
		must(t, b.members[0].client(t).PutSettings(t.Context(), "/", "authentication", fmt.Appendf(nil, `{"trees":{"authenticationSessionsStateManagement":%q}}`, store)))
		b.admin(t, phonePassword, "users", "add", store, "--password-stdin")
		t.Log(store)
		approve := phoneUser{t, c}.checkPushLogin(b, store, last)
		phoneUser{t, c}.checkDeviceBinding(b, store, approve)
	}
}

const phonePassword = "Correct-Horse-1"

// race sends requests from phones concurrently, spread over all members. It returns the index of the only accepted
// request, or -1 if none was accepted.
func (u phoneUser) race(all ...phonetest.Request) (winner int) {
	u.t.Helper()
	taken := make([]bool, len(all))
	var sent sync.WaitGroup
	for i, post := range all {
		sent.Go(func() {
			var err error
			if taken[i], err = postPhoneRequest(u.t.Context(), post); err != nil {
				u.t.Error(err)
			}
		})
	}
	sent.Wait()
	winner = -1
	for i, is := range taken {
		if is && winner >= 0 {
			u.t.Errorf("more than one request was accepted: %v", taken)
		}
		if is {
			winner = i
		}
	}
	return winner
}

// checkPushLogin registers a phone and signs in with it. It returns a function that approves a step on that phone.
func (u phoneUser) checkPushLogin(b *proxiedCluster, user string, last func() pushNotification) (approve func(*wire.Step)) {
	t := u.t
	step := u.begin("Push", user, phonePassword)
	phones, all := make([]phonetest.Phone, 6), make([]phonetest.Request, 6)
	for i := range phones {
		var err error
		phones[i], all[i], err = phonetest.Scan(callbackOutput(step, callback.HiddenValue, "value"), fmt.Sprint("phone", i))
		must(t, err)
	}
	var phone phonetest.Phone
	b.withMemberDown(t, func() {
		winner := u.race(all...)
		if winner < 0 || u.next(u.next(step).Step).Success == nil {
			t.Fatalf("the registration did not end in a successful login (accepted phone: %d)", winner)
		}
		phone = phones[winner]
	})
	says := func(more map[string]any) phonetest.Request {
		post, err := phone.Respond(last().ID, last().Message, more)
		must(t, err)
		return post
	}
	number := func(step *wire.Step) string { return callbackOutput(step, callback.HiddenValue, "value") }

	// Approvals and denials race each other.
	step = u.begin("Push", user, phonePassword)
	if last().To != phone.Address {
		t.Errorf("the registered phone is %s, but the notification went to %s", phone.Address, last().To)
	}
	for i := range all {
		all[i] = says(map[string]any{"challengeResponse": number(step), "deny": i%2 == 1, "try": i})
	}
	b.withMemberDown(t, func() {
		if winner, end := u.race(all...), u.next(step); winner < 0 || (end.Success != nil) != (winner%2 == 0) || end.Step != nil {
			t.Errorf("response %d was accepted (even approves, odd denies), but the login returned %+v", winner, end)
		}
	})

	// An approval survives the loss of a member, and is not valid for another login.
	step = u.begin("Push", user, phonePassword)
	yes := says(map[string]any{"challengeResponse": number(step)})
	other := u.begin("Push", user, phonePassword)
	if u.race(yes) != 0 {
		t.Error("the approval was not accepted")
	}
	b.withMemberDown(t, func() {
		if yes.MessageID = last().ID; u.race(yes) == 0 || u.next(other).Step == nil {
			t.Error("the approval was accepted for another login")
		}
		if end, again := u.next(step), u.next(step); end.Success == nil || again.Success != nil && again.Success.TokenID != end.Success.TokenID {
			t.Errorf("the last step returned %+v, and its repetition %+v; want exactly one session", end, again)
		}
	})
	return func(step *wire.Step) {
		if u.race(says(map[string]any{"challengeResponse": number(step)})) != 0 {
			t.Fatal("the approval is not accepted")
		}
	}
}

// checkDeviceBinding binds a device key and signs in with it, signing as the Android SDK does.
func (u phoneUser) checkDeviceBinding(b *proxiedCluster, user string, approve func(*wire.Step)) {
	t := u.t
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	sign := func(step *wire.Step, of callback.Type) string {
		with := new(jose.SignerOptions).WithType("JWS").WithHeader("kid", "k1")
		if of == callback.DeviceBinding {
			with.WithHeader("jwk", jose.JSONWebKey{Key: key.Public(), KeyID: "k1", Use: "sig", Algorithm: "RS512"})
		}
		signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS512, Key: key}, with)
		must(t, err)
		now := time.Now().Unix()
		token, err := jwt.Signed(signer).Claims(map[string]any{
			"sub": callbackOutput(step, of, "userId"), "iss": "com.example.app", "challenge": callbackOutput(step, of, "challenge"), "platform": "android", "iat": now, "nbf": now, "exp": now + 60,
		}).Serialize()
		must(t, err)
		return token
	}
	// The journey asks only for a name. Before a key is added, the server asks for the phone and the password.
	step := u.begin("Bind", user)
	approve(step)
	step = u.next(u.next(step).Step, phonePassword).Step
	b.withMemberDown(t, func() {
		if end := u.next(step, sign(step, callback.DeviceBinding), "Pixel", "device-1"); end.Success == nil {
			t.Fatalf("binding the key returned %+v, want success", end)
		}
	})
	step, other := u.begin("Bind", user), u.begin("Bind", user)
	signed := sign(step, callback.DeviceSigning)
	b.withMemberDown(t, func() {
		end, again := u.next(step, signed), u.next(step, signed)
		if end.Success == nil || again.Success != nil && again.Success.TokenID != end.Success.TokenID {
			t.Errorf("the last step returned %+v, and its repetition %+v; want exactly one session", end, again)
		}
		if end := u.next(other, signed); end.Success != nil {
			t.Error("a signature was accepted for another login")
		}
	})
}
