package machine

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"

	"sojourn/actors/script"
)

// answering has what bindings ask answered by the machine itself, where that is a function of
// its arguments and of the job, and else by ask.
func answering(j Job, ask Ask) Ask {
	random := rand.NewChaCha8(j.Seed)
	return func(what, text string) (string, error) {
		switch what {
		case "log", "http", "identity", "search", "change", "mail", "env", "secret":
			return ask(what, text)
		}
		return answered(text, func(a arguments) (any, error) {
			switch what {
			case "source":
				line, column := arg[int](a, 0), arg[int](a, 1)
				return [2]string{calleeAt(j.Text, line, column), j.Text[offsetOf(j.Text, line, column):]}, nil
			case "uuid":
				id := bytesOf(random, 16)
				id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
				return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:]), nil
			case "random":
				return signed(bytesOf(random, min(max(arg[int](a, 0), 0), 1<<16))), nil
			case "chance":
				return float64(random.Uint64()>>11) / (1 << 53), nil
			}
			return compute(what, a, random)
		})
	}
}

func bytesOf(random *rand.ChaCha8, n int) []byte {
	raw := make([]byte, n)
	_, _ = random.Read(raw) // it never fails
	return raw
}

// answers is an Ask of a Host.
func answers(h script.Host) Ask {
	return func(what, text string) (string, error) {
		return answered(text, func(a arguments) (any, error) {
			switch what {
			case "log":
				h.Log(arg[string](a, 0), arg[string](a, 1))
				return nil, nil
			case "http":
				return h.HTTP(arg[script.Request](a, 0))
			case "identity":
				return h.Identity(arg[string](a, 0))
			case "search":
				return h.Search(arg[string](a, 0), arg[string](a, 1))
			case "change":
				return h.Change(arg[string](a, 0), arg[map[string][]string](a, 1))
			case "mail":
				return nil, h.Mail(script.Mail{Template: arg[string](a, 0), To: arg[string](a, 1), Locales: arg[[]string](a, 2), Values: arg[map[string]any](a, 3)})
			case "env":
				value, ok := h.Env(arg[string](a, 0))
				if !ok {
					return nil, nil
				}
				return value, nil
			case "secret":
				return h.Secret(arg[string](a, 0))
			}
			return nil, fmt.Errorf("the script made the unknown host call %q", what)
		})
	}
}

type arguments []json.RawMessage

// answered is the answer to a list of arguments. An error that a script may catch is one, any
// other ends it.
func answered(text string, answer func(arguments) (any, error)) (string, error) {
	var a arguments
	err := json.Unmarshal([]byte(text), &a)
	var value any
	if err == nil {
		value, err = answer(a)
	}
	out := map[string]any{"value": value}
	if thrown, ok := errors.AsType[*script.Thrown](err); ok {
		out = map[string]any{"error": thrown.Message, "class": thrown.Class, "code": thrown.Code}
	} else if err != nil {
		return "", err
	}
	raw, err := json.Marshal(out)
	return string(raw), err
}

// arg is an argument, the zero value for one that is absent or of another kind.
func arg[T any](a arguments, i int) (out T) {
	if i < len(a) && json.Unmarshal(a[i], &out) != nil {
		var none T
		return none
	}
	return out
}
