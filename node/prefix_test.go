package node

import "testing"

// The leader sends a new storage the first configurations of the group, which mean an earlier one.
func TestAMemberWithAPrefixOfTheLogNeverCampaigns(t *testing.T) {
	named := NewConfiguration(Member{ID: 1, Suffrage: Voter, Incarnation: 0x55})
	alone, both := configurationAt(1, 1, Voters(1)), configurationAt(1, 1, Voters(1, 2))
	for name, c := range map[string]struct {
		bootstrap Configuration
		prefix    []Entry
	}{
		"lone founder":            {prefix: []Entry{alone}},
		"one of two founders":     {prefix: []Entry{both}},
		"another incarnation":     {prefix: []Entry{alone, configurationAt(2, 2, named)}},
		"migrated log":            {prefix: []Entry{alone, command(2, 2, "a")}},
		"started as a founder":    {Voters(1), []Entry{alone}},
		"founder of migrated log": {Voters(1), []Entry{alone, command(2, 2, "a")}},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := Config{ID: 1, Bootstrap: c.bootstrap}
			log := &memoLog{MemoryLog: NewMemoryLog(incarnationOf(1))}
			s := log.startNode(t, cfg)
			m := s.append(3, 5, Entry{}, 9, c.prefix...)
			m.Head().Group = 7
			s.gets(m)
			s.syncs()
			equal(t, "last index", s.last(), Index(len(c.prefix)))
			s.does(&Campaign{})
			equal(t, "role", s.role, Follower)
			s = log.startNode(t, cfg)
			s.does(&Campaign{})
			equal(t, "role after a restart", s.role, Follower)
		})
	}
}

func TestTheLeaderRecordsMissingIncarnationsOfUpToDateVoters(t *testing.T) {
	members := Voters(1, 2, 3)
	members.Group = 7
	log := given{members: members}.log(t)
	must(t, log.SetFounders(Voters(1, 2, 3)))
	s := startOn(t, Config{ID: 1}, log).becomes(Leader)
	s.gets(s.ack(2, s.last()))
	s.gets(s.pulse(3))
	s.ticks(1)
	equal(t, "members", renderConfiguration(s.Configuration()), "{1 2 3?}")
	s.syncs()
	s.gets(s.ack(3, s.last()))
	s.ticks(1)
	equal(t, "members", renderConfiguration(s.Configuration()), "{1 2 3}")
}

// A lone founder has lost its storage, and was started once more with its old configuration.
func TestALoneFounderThatRestartsAsAJoinerDoesNotFound(t *testing.T) {
	log := NewMemoryLog(incarnationOf(1))
	startOn(t, Config{ID: 1, Bootstrap: Voters(1)}, log)
	s := startOn(t, Config{ID: 1}, log)
	s.does(&Campaign{})
	equal(t, "role", s.role, Follower)
}
