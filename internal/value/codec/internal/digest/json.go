package digest

const fnvOffset, fnvPrime = 14695981039346656037, 1099511628211

func mix(x uint64) uint64 {
	x = (x ^ x>>32) * fnvPrime
	return (x ^ x>>29) * fnvPrime
}

// OfContent is a hash of JSON that does not depend on the order within an object, an array or a
// string of words.
func OfContent(data []byte) uint64 {
	type level struct{ members, last uint64 }
	levels := make([]level, 1, 16)
	for i := 0; i < len(data); i++ {
		switch top := &levels[len(levels)-1]; data[i] {
		case '{', '[':
			levels = append(levels, level{})
		case ',':
			*top = level{members: top.members + mix(top.last+1)}
		case '}', ']':
			inner := top.members + mix(top.last+1)
			levels = levels[:len(levels)-1]
			levels[len(levels)-1].last = mix(levels[len(levels)-1].last + inner + uint64(data[i]))
		case '"':
			start := i
			for i++; data[i] != '"'; i++ {
				if data[i] == '\\' {
					i++
				}
			}
			top.last = mix(top.last + sumOfWords(data[start:i]))
		default:
			top.last = (top.last ^ uint64(data[i])) * fnvPrime
		}
	}
	return levels[0].last
}

// sumOfWords is a hash of a text that does not depend on the order of its words.
func sumOfWords(text []byte) (sum uint64) {
	word := uint64(fnvOffset)
	for _, c := range text {
		switch c {
		case ',', ';', '|', ' ', '"', '[', ']', '{', '}':
			sum, word = sum+mix(word), fnvOffset
		default:
			word = (word ^ uint64(c)) * fnvPrime
		}
	}
	return sum + mix(word)
}
