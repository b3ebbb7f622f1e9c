// This file keeps the records of releases out of the module that users download.
module example.com/raftactor/released
