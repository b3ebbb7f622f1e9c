package format

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
)

// Table writes a table in Markdown. The first line is its head.
func Table(w io.Writer, lines [][]string) {
	widths := make([]int, len(lines[0]))
	for _, line := range lines {
		for i, text := range line {
			widths[i] = max(widths[i], len([]rune(text)))
		}
	}
	for number, line := range lines {
		fmt.Fprintf(w, "| %-*s |", widths[0], line[0])
		for i, text := range line[1:] {
			fmt.Fprintf(w, " %*s |", widths[i+1], text)
		}
		if number == 0 {
			fmt.Fprintf(w, "\n|%s|", strings.Repeat("-", widths[0]+2))
			for _, width := range widths[1:] {
				fmt.Fprintf(w, "%s:|", strings.Repeat("-", width+1))
			}
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintln(w)
}

// Grouped writes 1024 as 1,024.
func Grouped(n int) string {
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// Significant has three digits that count, and at most two decimals.
func Significant(x float64) string {
	switch {
	case x >= 100:
		return ThreeDigits(x)
	case x >= 10:
		return strconv.FormatFloat(x, 'f', 1, 64)
	case x == 0:
		return "0"
	}
	return strconv.FormatFloat(x, 'f', 2, 64)
}

// Count rounds to a whole number.
func Count(x float64) string { return Grouped(int(math.Round(x))) }

// Thousands shows a number in thousands.
func Thousands(x float64) string { return Significant(x / 1000) }

// Ratio has two decimals.
func Ratio(x float64) string { return fmt.Sprintf("%.2f", x) }

// Micros shows microseconds as Time does.
func Micros(micros float64) string { return Time(micros / 1e6) }

// Time shows seconds in the unit that fits.
func Time(seconds float64) string {
	switch {
	case seconds >= 1:
		return Significant(seconds) + " s"
	case seconds >= 1e-3:
		return Significant(seconds*1e3) + " ms"
	}
	return Significant(seconds*1e6) + " µs"
}

// Bytes shows no negative size, which is noise in a difference of two.
func Bytes(bytes float64) string {
	if bytes >= 1e6 {
		return Significant(bytes/1e6) + " MB"
	}
	return Significant(max(bytes, 0)/1e3) + " KB"
}

// ThreeDigits rounds a rate: 116,432 becomes 116,000.
func ThreeDigits(perSecond float64) string {
	if perSecond == 0 {
		return "no result"
	}
	unit := math.Pow10(max(0, int(math.Log10(perSecond))-2))
	return Grouped(int(math.Round(perSecond/unit) * unit))
}

// Rate shows bytes per second.
func Rate(bytesPerSecond float64) string { return Bytes(bytesPerSecond) + "/s" }

// RoundTripBytes shows a rate as the bytes in a round trip of 300 ms.
func RoundTripBytes(bytesPerSecond float64) string {
	return Significant(bytesPerSecond*0.3/(1<<20)) + " MiB"
}
