package command

import (
	"fmt"
	"net/http"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
)

// Environment variables with the credentials of a service client that has an administrative role.
const (
	EnvClientID         = "SOJOURN_CLIENT_ID"
	EnvClientRealm      = "SOJOURN_CLIENT_REALM"
	EnvClientSecret     = "SOJOURN_CLIENT_SECRET"
	EnvClientSecretFile = "SOJOURN_CLIENT_SECRET_FILE"
)

// usesService reports whether the command authenticates as a service client. Only --secret overrides
// that, so that a script does not get the rights of the cluster secret by accident.
func (m *Member) usesService() bool { return m.SecretFile == "" && m.Env.Getenv(EnvClientID) != "" }

func (m *Member) serviceRealm() (string, error) {
	name, err := realm.Parse(m.Env.Getenv(EnvClientRealm))
	if err != nil {
		return "", UsageErrorf("%s: %w", EnvClientRealm, err)
	}
	return string(name), nil
}

// newServiceClient returns an API client with the credentials from the environment.
func (m *Member) newServiceClient(realmPath string) (_ *client.Client, err error) {
	secret := m.Env.Getenv(EnvClientSecret)
	file := m.Env.Getenv(EnvClientSecretFile)
	if (secret == "") == (file == "") {
		return nil, UsageErrorf("%s needs one client secret: set either %s or %s", EnvClientID, EnvClientSecret, EnvClientSecretFile)
	}
	if file != "" {
		if secret, err = textfile.ReadPassword(file); err != nil {
			return nil, fmt.Errorf("read %s: %w", EnvClientSecretFile, err)
		}
	}
	service := client.Service{Realm: realmPath, ID: m.Env.Getenv(EnvClientID), Secret: wire.Password(secret)}
	return m.NewClient(client.Config{Service: service}, "the client secret")
}

// explainServiceRejection explains a 401 or 403 response to a service client.
func (m *Member) explainServiceRejection(status int, err error) error {
	if status == http.StatusUnauthorized {
		return fmt.Errorf("%w; check %s, %s, and the client's secret and role", err, EnvClientID, EnvClientRealm)
	}
	return fmt.Errorf("%w; the command ran as the client %s", err, m.Env.Getenv(EnvClientID))
}
