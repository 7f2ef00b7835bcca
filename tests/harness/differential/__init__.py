"""The generated differential test; see docs/develop/differential-test.md."""
