package repotest_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// guarantees has the first words of each guarantee in README, with the tests that fail if it is
// false. .ci/run runs them all. .ci/protoactor checks the versions that README names.
var guarantees = map[string][]string{
	"An acknowledged command is on the disks": {
		"persist TestNoCrashLosesWhatWasAcknowledged",
		"internal/client TestHistoriesAreLinearizable",
		"internal/suites/scenariotest TestDeploymentsLoseNothing",
	},
	"The commands of `Submit` and `Ask` are applied": {
		"internal/suites/producttest TestCommandsKeepTheirOrderWhenTheLeaderChanges",
		"internal/suites/producttest TestABurstWaitsInOrderThroughAFailover",
	},
	"`Read` sees all commands": {
		"internal/suites/scenariotest TestTheProductKeepsItsPromises",
		"internal/suites/producttest TestLocalReadsNeedNoMajority",
	},
	"An error says whether": {
		"internal/client TestEveryErrorOfARequestMatchesOneOutcome",
		"internal/client TestTheOutcomeIsThatOfAllAttempts",
	},
	"A snapshot replaces the log only": {
		"internal/suites/producttest TestADamagedSnapshotDoesNotReplaceTheLog",
		"internal/suites/producttest TestASnapshotThatWouldLoseDataKeepsTheLog",
	},
	"A subscriber of a value resumes": {
		"internal/suites/feedtest TestTheHistorySurvivesTheEndOfAllProcesses",
		"internal/suites/feedtest TestSubscribersGetAroundTheHolesOfARollingRestart",
		"internal/suites/producttest TestAGapNamesTheOldestIndex",
	},
	"After a restore or a recovery": {
		"internal/raftctl TestASuccessorIssuesNoIndexAgain",
	},
	"Members compare their results": {
		"internal/suites/producttest TestAnOutvotedMemberServesNothing",
		"internal/suites/producttest TestAnOutvotedMemberOnlyPassesItsLogOn",
		"actor/internal/looptest TestOtherResultsWithAnEqualStateOnlyWarn",
	},
	"Corrupted data is never used": {
		"persist TestDamageIsNeverSilent",
		"internal/suites/scenariotest TestOneDamagedDiskLosesNothing",
	},
}

func TestEachGuaranteeOfTheReadmeHasTests(t *testing.T) {
	readme, err := os.ReadFile(filepath.Join(root, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(readme), "\n## Guarantees\n")
	section, _, _ = strings.Cut(section, "\n## ")
	if got := strings.Count(section, "\n- "); got != len(guarantees) {
		t.Errorf("README has %d guarantees, and the table has tests for %d", got, len(guarantees))
	}
	for words, tests := range guarantees {
		if !strings.Contains(section, "\n- "+words) {
			t.Errorf("no guarantee begins with %q", words)
		}
		for _, test := range tests {
			if dir, name, _ := strings.Cut(test, " "); !hasTest(dir, name) {
				t.Errorf("%s lacks %s, which checks %q", dir, name, words)
			}
		}
	}
}

func hasTest(dir, name string) bool {
	files, _ := filepath.Glob(filepath.Join(root, dir, "*_test.go")) // the pattern is valid
	return slices.ContainsFunc(files, func(file string) bool {
		text, err := os.ReadFile(file)
		return err == nil && strings.Contains(string(text), "\nfunc "+name+"(")
	})
}
