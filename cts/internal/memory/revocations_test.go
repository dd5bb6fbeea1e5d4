package memory

import (
	"encoding/binary"
	"testing"

	"pgregory.net/rapid"
)

func numberedKey(n int) []byte {
	return binary.BigEndian.AppendUint64([]byte("b"), uint64(n)) //nolint:gosec // test numbers are not negative
}

func TestBloomFilterFalsePositives(t *testing.T) {
	const words, probes = 4096, 100_000
	f := newBloomFilter(words)
	for n := range words * keysPerWord {
		f.add(numberedKey(n))
	}
	positives := 0
	for n := range probes {
		if f.mayContain(numberedKey(words*keysPerWord + n)) {
			positives++
		}
	}
	if positives > probes*3/100 {
		t.Errorf("a filter at its capacity has %d false positives in %d lookups", positives, probes)
	}
}

// Writes, their reports and the steps of a rebuild interleave in any order that the store allows.
func TestIndexNeverRulesOutAStoredKey(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x := NewRevocationIndex(rapid.SampledFrom([]int{8, 1 << 20}).Draw(t, "bytes"))
		var committed, reported int // keys are numbered in the order in which they are written
		var add func([]byte)
		inView := -1 // number of keys in the rebuild's view, or -1 until it is opened
		t.Repeat(map[string]func(*rapid.T){
			"commit": func(*rapid.T) { committed++ },
			"report": func(*rapid.T) {
				for ; reported < committed; reported++ {
					x.Changed(numberedKey(reported), RevocationCounts{Cutoffs: 1})
				}
			},
			"rebuild": func(*rapid.T) {
				switch {
				case add == nil:
					add = x.StartFilter(committed)
				case inView < 0:
					inView = committed
				default:
					for n := range inView {
						add(numberedKey(n))
					}
					x.FinishFilter(RevocationCounts{})
					add, inView = nil, -1
				}
			},
			"": func(t *rapid.T) {
				for n := range reported {
					if x.IsEmpty() || !x.MayContain(numberedKey(n)) {
						t.Fatalf("the index rules out the stored key %d", n)
					}
				}
			},
		})
	})
}

func TestFilterRebuildRule(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		maxWords := rapid.IntRange(1, 8<<20).Draw(t, "maxWords")
		stored := rapid.IntRange(0, 1<<30).Draw(t, "stored")
		words := filterWords(stored, maxWords)
		capacity := words * keysPerWord
		switch {
		case words > maxWords:
			t.Fatalf("the filter has %d words, more than the maximum", words)
		case words < maxWords && stored > capacity:
			t.Fatalf("a new filter has room for only %d keys", capacity)
		case shouldRebuildFilter(words, stored+stored/5, stored, maxWords):
			t.Fatal("the filter is rebuilt although few keys have expired")
		case !shouldRebuildFilter(words, 2*max(capacity, stored), stored, maxWords):
			t.Fatal("the filter stays full of expired keys")
		case words < maxWords && !shouldRebuildFilter(words, capacity+1, capacity+1, maxWords):
			t.Fatal("a full filter does not grow")
		case words > 8*minFilterWords && !shouldRebuildFilter(words, stored, 0, maxWords):
			t.Fatal("an empty filter does not shrink")
		}
	})
}
