/** Why an action can not be planned for a service. docs/errors.md lists these codes. */
export const planErrors = {
  HA_PLAN_EMPTY: 'the service has no enabled resource, so there is nothing to start',
  HA_PLAN_STEPS: 'the service has too many enabled resources',
  HA_PLAN_DEADLINE: "a resource's timeout is not between 1 ms and 24 h",
  HA_PLAN_SELECTION: "the options select none of the service's resources",
  HA_PLAN_DUPLICATE: 'two resources of the service have the same id',
} as const;

export type PlanErrorCode = keyof typeof planErrors;
