package doctor

import (
	"errors"
	"io/fs"
	"net/http"

	"sojourn/http/client"
)

// Secret looks whether a member could use the cluster secret. read reads it as a start does,
// and refuses a file that others may read; other says that the data folder was used with another.
func Secret(file string, read func() (other bool, err error)) Finding {
	const check = "secret"
	other, err := read()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return well(check, "%s does not exist", file).but(Fault, "copy it from another member, or create the secret of a new cluster with \"sojourn keys new "+file+"\"")
	case err != nil:
		return well(check, "%v", err).but(Fault, "fix the file, or copy it from another member")
	}
	if other {
		return well(check, "%s is not the secret that the data directory was last used with", file).
			but(Fault, "copy the secret from a member of the cluster, because this one would invalidate all sessions")
	}
	return well(check, "%s is a valid cluster secret", file)
}

// SameSecret says what the answer of a running member to a request that needs the secret
// tells. A member that did not answer at all is a fault, too.
func SameSecret(server string, err error) Finding {
	const check = "secret"
	if client.IsStatus(err, http.StatusUnauthorized) || client.IsStatus(err, http.StatusForbidden) {
		return well(check, "the cluster secret differs from that of the member at %s", server).but(Fault, "copy the file from a member of the cluster")
	}
	if err != nil {
		return well("members", "%v", err).but(Fault, "find out why the member at "+server+" does not respond")
	}
	return well(check, "the cluster secret matches that of the member at %s", server)
}
