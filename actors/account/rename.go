package account

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// planRename adds the account's new name to change. The result has no name if the edit does not rename
// the account. A rename also records the old name for the devices that store it.
func (op *editOperation) planRename(ctx context.Context, before identity.Identity, change identity.CompareAndSet) (identity.CompareAndSet, error) {
	if change.Name == "" && op.edit.NameFollowsEmail {
		change.Name = identity.NameAfterEmailChange(before, identity.Apply(before, change))
	}
	if change.Name == "" || change.Name == before.Name {
		change.Name = ""
		return change, nil
	}
	if before.InDirectory {
		return change, fmt.Errorf("rename an LDAP user: %w", identity.ErrReadOnly)
	}
	if err := identity.CheckName(change.Name); err != nil {
		return change, err
	}
	if err := op.checkNameFree(ctx, before, identity.Apply(before, change)); err != nil {
		return change, err
	}
	attributes := map[string][]string{factor.AttributeFormerNames: factor.FormerNames(before)}
	maps.Copy(attributes, change.Attributes)
	change.Attributes = attributes
	return change, nil
}

// checkNameFree returns an error if a user's new name identifies another account at login. The store
// checks that atomically. This earlier check avoids revoking sessions for a rename that fails.
func (op *editOperation) checkNameFree(ctx context.Context, before, after identity.Identity) error {
	other, byEmail, err := Resolve(ctx, op.Users, op.realm, after.Name)
	switch {
	case errors.Is(err, identity.ErrNotFound), errors.Is(err, identity.ErrAmbiguous), other.Name == before.Name:
		return nil
	case err != nil:
		return err
	case byEmail || op.edit.Change.Name == "":
		return identity.CheckEmailClaim(after, other, after.Name)
	}
	return identity.ErrNameTaken
}
