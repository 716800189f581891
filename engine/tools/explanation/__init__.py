"""Answers the questions of `W` and `w` from the facts of a run. Each folder answers one question.

| Question | Folder |
|---|---|
| Which events led to this violated or stuck invariant? | `violations/` |
| Which fault caused this warning or this harm? | `causes/` |
| Which rule of the protocol decided this? | `reasons/` |
| What has happened to this item or this agent? | `histories/` |

The four never import each other. `shared/` has the facts about faults, messages and notes that several of them need.

Nothing here starts a replay. `app/runs/cause_search/` does that, and `app/runs/questions/` chooses what to ask.
"""
