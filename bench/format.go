package main

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
)

// writeAligned writes a table in Markdown. The first line is its head.
func writeAligned(w io.Writer, lines [][]string) {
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

// grouped writes 1024 as 1,024.
func grouped(n int) string {
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// significant has three digits that count, and at most two decimals.
func significant(x float64) string {
	switch {
	case x >= 100:
		return threeDigits(x)
	case x >= 10:
		return strconv.FormatFloat(x, 'f', 1, 64)
	case x == 0:
		return "0"
	}
	return strconv.FormatFloat(x, 'f', 2, 64)
}

func asCount(x float64) string { return grouped(int(math.Round(x))) }

func asThousands(x float64) string { return significant(x / 1000) }

func asRatio(x float64) string { return fmt.Sprintf("%.2f", x) }

func asMicros(micros float64) string { return asTime(micros / 1e6) }

func asTime(seconds float64) string {
	switch {
	case seconds >= 1:
		return significant(seconds) + " s"
	case seconds >= 1e-3:
		return significant(seconds*1e3) + " ms"
	}
	return significant(seconds*1e6) + " µs"
}

// asBytes shows no negative size, which is noise in a difference of two.
func asBytes(bytes float64) string {
	if bytes >= 1e6 {
		return significant(bytes/1e6) + " MB"
	}
	return significant(max(bytes, 0)/1e3) + " KB"
}
