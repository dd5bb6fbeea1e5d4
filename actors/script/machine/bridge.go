package machine

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"

	"sojourn/actors/script"
)

// withBuiltinCalls returns the handler for a script's calls to Go. It forwards calls that need I/O,
// such as HTTP requests, to the function host, and computes the others, such as hashes, itself. The
// computed results are deterministic: they depend only on the arguments and on the job, including
// its random seed.
func withBuiltinCalls(job Job, host HostFunc) HostFunc {
	random := rand.NewChaCha8(job.Seed)
	return func(op, argsJSON string) (string, error) {
		switch op {
		case "log", "http", "identity", "search", "change", "mail", "env", "secret":
			return host(op, argsJSON)
		}
		return handleJSONCall(argsJSON, func(args arguments) (any, error) {
			switch op {
			case "source":
				line, column := arg[int](args, 0), arg[int](args, 1)
				return [2]string{calleeAt(job.Source, line, column), job.Source[byteOffset(job.Source, line, column):]}, nil
			case "uuid":
				id := randomBytes(random, 16)
				id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
				return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:]), nil
			case "random":
				return toJavaBytes(randomBytes(random, min(max(arg[int](args, 0), 0), 1<<16))), nil
			case "chance":
				return float64(random.Uint64()>>11) / (1 << 53), nil
			}
			return computeBuiltin(op, args, random)
		})
	}
}

func randomBytes(random *rand.ChaCha8, n int) []byte {
	raw := make([]byte, n)
	_, _ = random.Read(raw) // ChaCha8.Read never fails
	return raw
}

// newHostFunc returns a handler that dispatches a script's calls to Go, such as HTTP requests and
// user lookups, to the matching methods of h.
func newHostFunc(h script.Host) HostFunc {
	return func(op, argsJSON string) (string, error) {
		return handleJSONCall(argsJSON, func(args arguments) (any, error) {
			switch op {
			case "log":
				h.Log(arg[string](args, 0), arg[string](args, 1))
				return nil, nil
			case "http":
				return h.SendRequest(arg[script.Request](args, 0))
			case "identity":
				return h.LookupUser(arg[string](args, 0))
			case "search":
				return h.SearchUser(arg[string](args, 0), arg[string](args, 1))
			case "change":
				return h.UpdateUser(arg[string](args, 0), arg[map[string][]string](args, 1))
			case "mail":
				return nil, h.SendEmail(script.Mail{Template: arg[string](args, 0), To: arg[string](args, 1), Locales: arg[[]string](args, 2), Values: arg[map[string]any](args, 3)})
			case "env":
				value, ok := h.Env(arg[string](args, 0))
				if !ok {
					return nil, nil
				}
				return value, nil
			case "secret":
				return h.Secret(arg[string](args, 0))
			}
			return nil, fmt.Errorf("the script made the unknown host call %q", op)
		})
	}
}

type arguments []json.RawMessage

// handleJSONCall serves one call from a script to Go: it decodes the JSON arguments, passes them to
// the function handle, and encodes the result as JSON. A *script.Exception is encoded too, so that
// the script can catch it. Any other error is returned and aborts the script.
func handleJSONCall(argsJSON string, handle func(arguments) (any, error)) (string, error) {
	var args arguments
	err := json.Unmarshal([]byte(argsJSON), &args)
	var value any
	if err == nil {
		value, err = handle(args)
	}
	out := map[string]any{"value": value}
	if exception, ok := errors.AsType[*script.Exception](err); ok {
		out = map[string]any{"error": exception.Message, "class": exception.Class, "code": exception.Code}
	} else if err != nil {
		return "", err
	}
	raw, err := json.Marshal(out)
	return string(raw), err
}

// arg decodes argument i as a T. It returns the zero value if the argument is missing or has
// another type.
func arg[T any](args arguments, i int) (out T) {
	if i < len(args) && json.Unmarshal(args[i], &out) != nil {
		var zero T
		return zero
	}
	return out
}
