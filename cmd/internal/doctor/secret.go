package doctor

import (
	"errors"
	"io/fs"
	"net/http"

	"sojourn/http/client"
)

// CheckSecretFile reports whether a member could start with the cluster secret in file. The
// function load must read the file as the server does at startup, including the permission check.
// It must return mismatch as true if the data directory was last used with a different secret.
func CheckSecretFile(file string, load func() (mismatch bool, err error)) Finding {
	const check = "secret"
	mismatch, err := load()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return newFinding(check, "%s does not exist", file).withRemedy(Failure, "copy it from another member, or create the secret of a new cluster with \"sojourn keys new "+file+"\"")
	case err != nil:
		return newFinding(check, "%v", err).withRemedy(Failure, "fix the file, or copy it from another member")
	}
	if mismatch {
		return newFinding(check, "%s is not the secret that the data directory was last used with", file).
			withRemedy(Failure, "copy the secret from a member of the cluster, because this one would invalidate all sessions")
	}
	return newFinding(check, "%s is a valid cluster secret", file)
}

// CheckSecretMatches reports whether the running member at server accepts the local cluster secret.
// requestErr is the result of a request that was authenticated with that secret. An unreachable
// member is also reported as a failure.
func CheckSecretMatches(server string, requestErr error) Finding {
	const check = "secret"
	if client.IsStatus(requestErr, http.StatusUnauthorized) || client.IsStatus(requestErr, http.StatusForbidden) {
		return newFinding(check, "the cluster secret differs from that of the member at %s", server).withRemedy(Failure, "copy the file from a member of the cluster")
	}
	if requestErr != nil {
		return newFinding("members", "%v", requestErr).withRemedy(Failure, "find out why the member at "+server+" does not respond")
	}
	return newFinding(check, "the cluster secret matches that of the member at %s", server)
}
