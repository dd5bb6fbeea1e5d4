package record

import (
	"encoding/binary"
	"math"
)

// LevelKey returns the database key of the cluster's feature level. The key is absent until the
// level first rises.
func LevelKey() []byte { return []byte("!level") }

// DecodeLevel parses the value of LevelKey: the level in 2 bytes.
func DecodeLevel(value []byte) (int, error) {
	if len(value) != 2 {
		return 0, malformedf("the feature level has %d bytes", len(value))
	}
	return int(binary.BigEndian.Uint16(value)), nil
}

// RaiseLevel is the command that raises the cluster's feature level. It has no effect if the stored
// level is at least as high.
type RaiseLevel struct{ Level uint16 }

func (RaiseLevel) op() Op { return OpRaiseLevel }

func (cmd RaiseLevel) serialize(c *recordCodec) Command {
	level := uint64(cmd.Level)
	c.SerializeUint64(&level)
	if level > math.MaxUint16 {
		c.Fail("feature level %d", level)
		return cmd
	}
	return RaiseLevel{Level: uint16(level)}
}

func (cmd RaiseLevel) apply(a *applier) Result {
	value := binary.BigEndian.AppendUint16(nil, cmd.Level)
	if old, found := a.Get(LevelKey()); found {
		if stored, err := DecodeLevel(old); a.failed(err) || stored >= int(cmd.Level) {
			return Result{}
		}
		a.Replace(LevelKey(), old, value)
	} else {
		a.Insert(LevelKey(), value)
	}
	a.report(LevelRaised{Level: int(cmd.Level)})
	return Result{}
}

// LevelRaised is the effect of storing a higher feature level.
type LevelRaised struct{ Level int }

func (LevelRaised) effect() {}
