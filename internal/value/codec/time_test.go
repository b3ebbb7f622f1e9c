package codec

import (
	"bytes"
	"encoding/binary"
	"testing"
	"time"
)

func TestATimeWithSecondsInItsOffsetKeepsItsInstantAndItsDate(t *testing.T) {
	monrovia, err := loadZone("Africa/Monrovia")
	must(t, err)
	for _, want := range []time.Time{
		time.Date(1960, 5, 1, 0, 0, 0, 0, monrovia),
		time.Date(1890, 5, 1, 0, 0, 0, 0, berlin(t)),
		time.Time{}.In(berlin(t)),
	} {
		for role, arrive := range map[string]func(failer, any) any{
			"state": restored, "command": asCommand, "result": asResult,
		} {
			arrived := []time.Time{*arrive(t, &want).(*time.Time), arrive(t, &date{want}).(*date).Time}
			for key := range *arrive(t, &map[time.Time]bool{inFixedZone(want): true}).(*map[time.Time]bool) {
				arrived = append(arrived, key)
			}
			for _, got := range arrived {
				if !got.Equal(want) || got.Day() != want.Day() {
					t.Errorf("as a %s, got %v, want %v", role, got, want)
				}
			}
		}
	}
	if got := comparedBytes(t, new(time.Time{}.In(berlin(t)))); got != `"0001-01-01T00:53:28+00:53"` {
		t.Errorf("members compare %s, want the bytes of release 0.12", got)
	}
}

// zoneWithOffset returns a zone with rules, which has one offset at all times.
func zoneWithOffset(t *testing.T, name string, offset int32) *time.Location {
	file := append([]byte("TZif"), make([]byte, 16)...)
	file, _ = binary.Append(file, binary.BigEndian, []int32{0, 0, 0, 0, 1, 4, offset})
	zone, err := time.LoadLocationFromTZData(name, append(file, "\x00\x00OLD\x00"...))
	must(t, err)
	return zone
}

func TestAStoredTimeKeepsItsOffsetIfTheRulesOfItsZoneChange(t *testing.T) {
	for _, offset := range []int32{-8 * 3600, 1172, 3600} {
		want := time.Date(2027, 2, 1, 18, 0, 0, 0, zoneWithOffset(t, "Europe/Berlin", offset))
		got := *restored(t, &want).(*time.Time)
		if _, kept := got.Zone(); !got.Equal(want) || kept != int(offset) {
			t.Errorf("got %v, want %v", got, want)
		}
		if hasRules := got.Location() == berlin(t); hasRules != (offset == 3600) {
			t.Errorf("with the offset %d, got the zone's rules: %t", offset, hasRules)
		}
	}
}

func TestAZoneThatNoDatabaseHasFailsTheSnapshot(t *testing.T) {
	for _, name := range []string{"Office", "UTC", ""} {
		_, err := write(plainSettings, new(time.Now().In(zoneWithOffset(t, name, 3600))), OriginNew)
		wantError(t, err, "time zone", "time.LoadLocation")
	}
}

func TestAnExtendedTimeWithoutItsOffsetIsRead(t *testing.T) {
	var got time.Time
	stored := `!{"Seconds":-62135596800,"Nanoseconds":0,"Zone":"Europe/Berlin"}`
	must(t, decode(bytes.NewReader([]byte(stored)), &got, false))
	if want := (time.Time{}).In(berlin(t)); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
