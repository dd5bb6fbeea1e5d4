package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"

	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/secret"
	"sojourn/cts"
)

// NewCluster describes a one-member cluster to create from the data directory of a stopped member.
type NewCluster struct {
	// From is the member's data directory, and To is that of the new cluster.
	From, To string
	// Secret is the member's cluster secret, and KeyFile is its encryption.keyFile, if it has one.
	Secret  secret.Secret
	KeyFile string
	// NewSecret is the secret of a copy. It is nil for a survivor, which keeps its secret and keys.
	NewSecret *secret.Secret
}

// Create creates the new cluster's data directory. It is encrypted if the member's is.
func (n NewCluster) Create(ctx context.Context) error {
	encrypted, err := cts.IsEncrypted(filepath.Join(n.From, storeDir))
	if err != nil {
		return err
	}
	if differs, err := UsedDifferentSecret(n.From, n.Secret); err != nil || differs {
		return errors.Join(fmt.Errorf("%s was last used with a different cluster secret: pass that secret with --secret", n.From), err)
	}
	log := slog.New(slog.DiscardHandler)
	encryption := config.Encryption{Enabled: encrypted, KeyFile: n.KeyFile}
	from := Config{Config: config.Config{Data: n.From, Encryption: encryption}, Secret: n.Secret}
	to := Config{Config: config.Config{Data: n.To, Encryption: encryption}, Secret: n.Secret}
	if n.NewSecret != nil {
		if sharesSecret(n.Secret, *n.NewSecret) {
			return errors.New("the new secret is one of the original cluster's: specify a file that does not exist yet")
		}
		to.Secret = *n.NewSecret
	}
	fromKey, fromErr := loadAtRestKey(from)
	toKey, toErr := loadAtRestKey(to)
	if err := errors.Join(fromErr, toErr); err != nil {
		return err
	}
	err = cts.NewCluster{
		From:   cts.Config{Dir: filepath.Join(n.From, storeDir), Key: fromKey, Log: log},
		To:     cts.Config{Dir: filepath.Join(n.To, storeDir), Key: toKey, Log: log},
		IsCopy: n.NewSecret != nil,
	}.Create(ctx)
	if err != nil {
		return err
	}
	to.Log = log
	return recordSecretID(to)
}

// sharesSecret reports whether two secret files have any version of a secret in common.
func sharesSecret(a, b secret.Secret) bool {
	return slices.ContainsFunc(a.All(), func(s secret.Secret) bool { return b.ByID(s.ID()).ID() == s.ID() })
}
