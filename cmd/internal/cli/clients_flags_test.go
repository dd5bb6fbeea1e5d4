package cli

import (
	"reflect"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/manage/clients"
	"sojourn/internal/realm"
)

// The console shows Options.Flags as the equivalent command, so the flags must select the same options.
func TestClientOptionsRoundTripThroughFlags(t *testing.T) {
	for _, want := range []clients.Options{
		{
			Name: new("-A b"), URL: new("https://a.example"), Redirects: []string{"https://a.example/1,2", "https://a.example/3"}, LogoutRedirects: []string{"https://a.example/"},
			BackchannelLogout: new("https://a.example/out"), BackchannelLogoutOnTimeout: new(true), Groups: []string{"cn=a,dc=b"}, Journey: new("Login"), RequireMFA: new(true),
			Scopes: []string{"openid", "email"}, Audiences: []string{"urn:api"}, JWT: new(true), Device: new(true),
			AccessTokenLifetime: new(90 * time.Second), RefreshTokenLifetime: new(30 * 24 * time.Hour), IDTokenLifetime: new(time.Hour),
		},
		{
			Name: new(""), URL: new(""), Logo: new(""), LogoutRedirects: []string{}, BackchannelLogout: new(""), Groups: []string{}, Journey: new(realm.Unset),
			RequireMFA: new(false), Audiences: []string{}, ClaimGroups: []string{}, JWT: new(false), AccessTokenLifetime: new(time.Duration(0)),
		},
	} {
		cmd := &cobra.Command{}
		readOptions := addClientFlags(Env{}, cmd)
		command.ApplyConventions(cmd)
		if err := cmd.ParseFlags(want.Flags("")); err != nil {
			t.Fatal(err)
		}
		if got, err := readOptions(); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q select %q, %v", want.Flags(""), got.Flags(""), err)
		}
	}
}
