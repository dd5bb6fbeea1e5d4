package cli

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/http/client"
	"sojourn/http/manage/userimport"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/passkey/passkeytest"
)

const (
	samplesDir     = "../../../internal/users/userfile/testdata"
	samplePassword = "correct horse"
)

var errFurtherStep = errors.New("the journey asks for more")

// signIn runs a journey and answers its steps in turn. It returns errFurtherStep if the journey has
// more steps than there are answers.
func (s *testServer) signIn(journey client.Journey, answers ...func(*wire.Step) error) error {
	c, err := client.New(client.Config{Base: s.server})
	if err != nil {
		return err
	}
	_, err = c.Login(s.t.Context(), journey, func(step *wire.Step) error {
		if len(answers) == 0 {
			return errFurtherStep
		}
		answer := answers[0]
		answers = answers[1:]
		return answer(step)
	})
	return err
}

func (s *testServer) signInWithPassword(name, password string, more ...func(*wire.Step) error) error {
	return s.signIn(client.Journey{Tree: "Login"}, append([]func(*wire.Step) error{client.Credentials(name, wire.Password(password))}, more...)...)
}

// answerWithPasskey answers a WebAuthn prompt with the passkey in the Keycloak sample.
func answerWithPasskey(step *wire.Step) (err error) {
	key := passkeytest.New(1)
	key.UserHandle = "5f0c1a52-7b1e-4c57-9d3a-000000000003"
	var options map[string]any
	for _, c := range step.Callbacks {
		switch text, _ := c.Out("message").(string); {
		case options == nil && strings.HasPrefix(text, "var scriptContext = "):
			err = json.NewDecoder(strings.NewReader(strings.TrimPrefix(text, "var scriptContext = "))).Decode(&options)
		case c.Type == callback.Metadata:
			options, _ = c.Out("data").(map[string]any)
		case c.Type == callback.HiddenValue:
			c.Input[0].Value = key.Authenticate(options)
		}
	}
	return err
}

// TestImportedUsersSignIn imports every sample. The name of each user says what must happen at login.
func TestImportedUsersSignIn(t *testing.T) {
	testenv.SkipUnlessSlow(t, "verifies expensive password hashes")
	testenv.SkipInRaceRun(t, "the member is another process")
	t.Parallel()
	o := startTestServer(t, "--set", "http.publicURL=https://login.example") // the origin that passkeytest reports
	files, err := os.ReadDir(samplesDir)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		args := []string{"users", "import", filepath.Join(samplesDir, file.Name()), "--json"}
		if file.Name() == "htpasswd" || file.Name() == "pingidm.json" { // one entry has an unusable password
			if code, _, stderr := o.runAs("", "", args...); code != 1 || !strings.Contains(stderr, `pass --drop "password"`) {
				t.Fatalf("%s: exit code %d: %s", file.Name(), code, stderr)
			}
			args = append(args, "--drop", "password")
		}
		var result userimport.Result
		if err := json.Unmarshal([]byte(o.mustRun("", "", args...)), &result); err != nil || result.Added == 0 {
			t.Fatalf("%s: %+v, %v", file.Name(), result, err)
		}
	}
	for line := range strings.Lines(o.mustRun("", "", "users", "export")) {
		var user struct {
			Name, Hash string
			Attributes map[string][]string
		}
		if err := json.Unmarshal([]byte(line), &user); err != nil {
			t.Fatal(err)
		}
		if user.Name != "demo" && user.Name != "amadmin" {
			o.checkImportedLogin(user.Name, user.Hash != "", len(user.Attributes["pwdReset"]) > 0)
		}
	}
}

func TestImportWarnsOfInvalidAddresses(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	testenv.SkipInRaceRun(t, "the member is another process")
	t.Parallel()
	_, _, stderr := startTestServer(t).runAs("", "login,email\na,a@example.com\nb,b.example.com\nc,C <c@example.com>\n", "users", "import", "-", "--dry-run")
	if !strings.Contains(stderr, userimport.WarningInvalidEmail+" (2 users, such as b)") {
		t.Errorf("no warning:\n%s", stderr)
	}
}

func TestImportWarnsThatSkippedUsersGetNoFactor(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	testenv.SkipInRaceRun(t, "the member is another process")
	t.Parallel()
	o := startTestServer(t)
	for flag, want := range map[string]bool{"--overwrite=false": true, "--overwrite": false} {
		_, _, stderr := o.runAs("", "login,mfaEnabled\ndemo,yes\n", "users", "import", "-", "--dry-run", flag)
		if strings.Contains(stderr, "did not get second factors") != want {
			t.Errorf("%s:\n%s", flag, stderr)
		}
	}
}

func (s *testServer) checkImportedLogin(name string, hasPassword, isTemporary bool) {
	password := samplePassword
	if !hasPassword {
		password = "Chosen-After-Import-7"
		s.mustRun("", password+"\n", "users", "passwd", name, "--password-stdin")
	}
	_, kind, _ := strings.Cut(strings.TrimSuffix(name, "@example.com"), "-")
	err := s.signInWithPassword(name, password)
	switch {
	case kind == "plain", kind == "linked", kind == "temporary" && !hasPassword && isTemporary:
	case err == nil:
		err = errors.New("signed in with only the password")
	case kind == "disabled" && client.IsStatus(err, http.StatusUnauthorized), kind == "temporary" && errors.Is(err, errFurtherStep):
		err = nil
	case kind == "mfa":
		s.mustRun("", "", "users", "remove-device", name, "oath")
		err = s.signInWithPassword(name, password)
	case kind == "totp":
		app := factor.Generator{Secret: factor.Secret(hex.EncodeToString([]byte("abcdefghij0123456789")))}
		err = s.signInWithPassword(name, password, func(step *wire.Step) error {
			return client.Credentials(app.TOTPCode(time.Now(), time.Minute), "")(step)
		})
	case kind == "passkey":
		s.mustRun("", "", "journeys", "add", "passkey")
		err = errors.Join(s.signInWithPassword(name, password, answerWithPasskey), s.signIn(client.Journey{Tree: "Passkey"}, answerWithPasskey))
	}
	if err != nil {
		s.t.Errorf("%s: %v", name, err)
	}
}
