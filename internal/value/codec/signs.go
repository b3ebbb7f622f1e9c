package codec

// The characters that begin the extended forms. None of them can begin a value of JSON, so an
// older member fails on them, and no ordinary value is mistaken for one.
const (
	signStructure = '!' // the structure of a value, in place of its own encoding
	signScalar    = '#' // a string that is not UTF-8, or a number that is not finite
	signPointer   = '&' // a pointer to a value that is encoded as null
	signReference = '*' // the value with the label that follows
	// signWhole precedes JSON in place of a protobuf message. No message has a field 0.
	signWhole = 0
)
